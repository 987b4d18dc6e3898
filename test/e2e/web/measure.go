package web

import (
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// View holds the measurements of one page load.
type View struct {
	Filled time.Duration // from navigation until the table fills the window or is complete
	Whole  time.Duration // from navigation until the table is complete
	Bytes  int           // bytes transferred
}

// Network describes the emulated connection between the browser and a node.
type Network struct {
	Latency time.Duration // added to each response
	Bits    int           // bits per second; 0 is unlimited
}

// Throttle makes the tab emulate a network connection.
func (t *Tab) Throttle(l Network) error {
	bytes := float64(-1)
	if l.Bits > 0 {
		bytes = float64(l.Bits) / 8
	}
	_, err := chromedp.Call(t.ctx, network.EmulateNetworkConditionsByRule,
		network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: []*network.Conditions{
			{Latency: float64(l.Latency.Milliseconds()), DownloadThroughput: bytes, UploadThroughput: bytes}}})
	return err
}

// measureScript records when the table is painted. The first task after an animation frame runs when the content of
// that frame is on the screen.
const measureScript = `
	const look = () => {
		const now = performance.now(), rows = document.querySelectorAll("tbody tr"), whole = rows.length >= ROWS;
		if (!window.filled && (whole || rows[rows.length - 1].getBoundingClientRect().bottom >= innerHeight)) window.filled = now;
		if (whole) window.whole = now;
	};
	new MutationObserver((_, watch) => {
		const rows = document.querySelectorAll("tbody tr").length;
		if (rows > 0) requestAnimationFrame(() => scheduler.postTask(look, {priority: "user-blocking"}));
		if (rows >= ROWS) watch.disconnect();
	}).observe(document, {childList: true, subtree: true})`

// FirstView loads url with the cache disabled, and measures how long it takes to paint a table with the given number of
// rows.
func (t *Tab) FirstView(url string, rows int) (v View, err error) {
	var bytes atomic.Int64
	if err := chromedp.Listen(t.ctx, func(event any) {
		if e, ok := event.(*network.EventLoadingFinished); ok {
			bytes.Add(int64(e.EncodedDataLength))
		}
	}); err != nil {
		return v, err
	}
	if _, err := chromedp.Call(t.ctx, network.SetCacheDisabled, network.SetCacheDisabledParams{CacheDisabled: true}); err != nil {
		return v, err
	}
	script, err := chromedp.Call(t.ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: strings.ReplaceAll(measureScript, "ROWS", strconv.Itoa(rows))})
	if err != nil {
		return v, err
	}
	if err := t.Open("about:blank"); err != nil {
		return v, err
	}
	bytes.Store(0)
	if err := t.Open(url); err != nil {
		return v, err
	}
	ms, err := query(t, chromedp.Poll[[]float64]("window.whole && [window.filled, window.whole]"))
	if err != nil {
		return v, err
	}
	_, err = chromedp.Call(t.ctx, page.RemoveScriptToEvaluateOnNewDocument, page.RemoveScriptToEvaluateOnNewDocumentParams(script))
	after := func(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }
	return View{after(ms[0]), after(ms[1]), int(bytes.Load())}, err
}
