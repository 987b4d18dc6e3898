package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"gpcs/test/testutil/wait"
)

// Tab is a browser tab.
type Tab struct {
	ctx   context.Context
	close context.CancelFunc

	mu       sync.Mutex
	problems []string
	requests map[network.RequestID]bool // the requests that have no response yet
}

func open(ctx context.Context, cancel context.CancelFunc) (*Tab, error) {
	t := &Tab{ctx: ctx, close: cancel, requests: map[network.RequestID]bool{}}
	err := chromedp.Do(ctx)
	if err == nil {
		err = chromedp.Listen(ctx, t.recordProblem)
	}
	if err == nil {
		err = chromedp.Listen(ctx, t.trackRequest)
	}
	if err == nil {
		_, err = chromedp.Call(ctx, log.Enable, cdp.Empty{})
	}
	if err != nil {
		cancel()
		return nil, err
	}
	return t, nil
}

// Close closes the tab.
func (t *Tab) Close() { t.close() }

// NewTab opens another tab in the same browser context.
func (t *Tab) NewTab() (*Tab, error) { return open(chromedp.NewContext(t.ctx)) }

// recordProblem records uncaught exceptions, browser errors such as policy violations, and console.error calls.
func (t *Tab) recordProblem(event any) {
	problem := ""
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		problem = (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error()
	case *log.EventEntryAdded:
		if e.Entry.Level == log.EntryLevelError {
			problem = fmt.Sprintf("%s: %s (%s)", e.Entry.Source, e.Entry.Text, e.Entry.URL)
		}
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError {
			problem = fmt.Sprintf("console: %s %s", e.Args[0].Value, e.Args[0].Description)
		}
	}
	if problem != "" {
		t.mu.Lock()
		t.problems = append(t.problems, problem)
		t.mu.Unlock()
	}
}

// trackRequest updates the set of in-flight requests from a browser event.
func (t *Tab) trackRequest(event any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch e := event.(type) {
	case *page.EventFrameNavigated: // the requests of the previous page may never be reported as failed
		clear(t.requests)
	case *network.EventRequestWillBeSent:
		t.requests[e.RequestID] = true
	case *network.EventResponseReceived:
		delete(t.requests, e.RequestID)
	case *network.EventLoadingFailed:
		delete(t.requests, e.RequestID)
	}
}

func (t *Tab) hasPendingRequests() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.requests) > 0
}

// Problems returns the errors that the browser has reported so far.
func (t *Tab) Problems() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.problems)
}

// Do runs browser actions, with a timeout of stepTimeout for all of them.
func (t *Tab) Do(steps ...chromedp.Action[chromedp.Void]) error {
	ctx, cancel := context.WithTimeout(t.ctx, stepTimeout)
	defer cancel()
	return chromedp.Do(ctx, steps...)
}

// query is like Do, but runs one action and returns its result.
func query[T any](t *Tab, action chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(t.ctx, stepTimeout)
	defer cancel()
	return chromedp.Run(ctx, action)
}

// Open navigates to a URL. It retries while the node does not respond. Browser errors from failed attempts
// are discarded.
func (t *Tab) Open(url string) error {
	return t.await(func() error {
		before := len(t.Problems())
		err := t.Do(chromedp.Navigate(url))
		if err != nil {
			t.mu.Lock()
			t.problems = t.problems[:before]
			t.mu.Unlock()
		}
		return err
	})
}

// Screen navigates to a screen of the open web UI, such as "#/events", and waits until it has loaded.
func (t *Tab) Screen(hash string) error {
	if _, err := query(t, chromedp.Evaluate[string]("location.hash = "+strconv.Quote(hash))); err != nil {
		return err
	}
	return t.awaitRoute()
}

// Text returns the visible text of the page.
func (t *Tab) Text() (string, error) {
	return query(t, chromedp.Evaluate[string]("document.body.innerText"))
}

// Await waits until the page's text matches a regular expression.
func (t *Tab) Await(pattern string) error {
	want := regexp.MustCompile(pattern)
	return t.await(func() error {
		text, err := t.Text()
		if err == nil && !want.MatchString(text) {
			err = fmt.Errorf("page text does not match %s:\n%s", pattern, text)
		}
		return err
	})
}

// AwaitGone waits until the page's text no longer matches a regular expression.
func (t *Tab) AwaitGone(pattern string) error {
	want := regexp.MustCompile(pattern)
	return t.await(func() error {
		text, err := t.Text()
		if err == nil && want.MatchString(text) {
			err = fmt.Errorf("page text still matches %s:\n%s", pattern, text)
		}
		return err
	})
}

func (t *Tab) await(f func() error) error {
	var err error
	wait.Holds(stepTimeout, 20*time.Millisecond, func() bool {
		err = f()
		return err == nil || t.ctx.Err() != nil
	})
	return err
}

// Element is a node of the page's accessibility tree.
type Element struct {
	Role, Name string
	Disabled   bool
	id         cdp.BackendNodeID
}

// Elements returns the elements that have the given role and whose name matches a regular expression, in document
// order. An empty role matches any role.
func (t *Tab) Elements(role, name string) ([]Element, error) {
	want := regexp.MustCompile(name)
	return query(t, func(ctx context.Context, target *chromedp.Target) ([]Element, error) {
		document, err := cdp.Call(ctx, target, runtime.Evaluate, runtime.EvaluateParams{Expression: "document", ObjectGroup: "elements"})
		if err != nil {
			return nil, err
		}
		defer func() {
			_, _ = cdp.Call(ctx, target, runtime.ReleaseObjectGroup, runtime.ReleaseObjectGroupParams{ObjectGroup: "elements"})
		}()
		found, err := cdp.Call(ctx, target, accessibility.QueryAXTree, accessibility.QueryAXTreeParams{ObjectID: document.Result.ObjectID, Role: role})
		if err != nil {
			return nil, err
		}
		var elements []Element
		for _, n := range found.Nodes {
			element := Element{Role: axString(n.Role), Name: axString(n.Name), id: n.BackendDOMNodeID}
			if n.Ignored || !want.MatchString(element.Name) {
				continue
			}
			for _, p := range n.Properties {
				element.Disabled = element.Disabled || p.Name == accessibility.PropertyNameDisabled && string(p.Value.Value) == "true"
			}
			elements = append(elements, element)
		}
		return elements, nil
	})
}

func axString(v *accessibility.Value) string {
	if v == nil {
		return ""
	}
	var text string
	if json.Unmarshal([]byte(v.Value), &text) != nil {
		return string(v.Value)
	}
	return text
}

// Find waits for an enabled element with the given role and a matching name, and returns the first one.
func (t *Tab) Find(role, name string) (found Element, err error) {
	return found, t.await(func() error {
		elements, err := t.Elements(role, name)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(elements, func(element Element) bool { return !element.Disabled })
		if i < 0 {
			all, _ := t.Elements(role, "")
			return fmt.Errorf("no enabled %s matches %q; found %v", role, name, all)
		}
		found = elements[i]
		return nil
	})
}

// Type replaces the content of a text field with text. A final "\r" presses the Enter key.
func (t *Tab) Type(name, text string) error {
	text, enter := strings.CutSuffix(text, "\r")
	err := t.withElement("textbox", name, func(ctx context.Context, target *chromedp.Target, id cdp.BackendNodeID) error {
		if _, err := cdp.Call(ctx, target, dom.Focus, dom.FocusParams{BackendNodeID: id}); err != nil {
			return err
		}
		if err := chromedp.Do(ctx, chromedp.KeyEvent("a", chromedp.KeyModifiers(kb.ModifierCtrl)), chromedp.KeyEvent(kb.Delete)); err != nil {
			return err
		}
		// One key event per character would be slow on a loaded machine.
		_, err := cdp.Call(ctx, target, input.InsertText, input.InsertTextParams{Text: text})
		return err
	})
	if err != nil || !enter {
		return err
	}
	return t.Key("\r") // not retried, because it submits the form
}

// withElement finds an element and runs action on it. It retries, because the page may have replaced the element.
func (t *Tab) withElement(role, name string, action func(context.Context, *chromedp.Target, cdp.BackendNodeID) error) error {
	var element Element
	var err error
	for range 3 {
		if element, err = t.Find(role, name); err != nil {
			return err
		}
		if _, err = query(t, func(ctx context.Context, target *chromedp.Target) (chromedp.Void, error) {
			return chromedp.Void{}, action(ctx, target, element.id)
		}); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%v: %w", element, err)
}

// Key sends key presses to the focused element.
func (t *Tab) Key(keys string) error { return t.Do(chromedp.KeyEvent(keys)) }

// Login opens the web UI on a node and logs in.
func (t *Tab) Login(node, user, password string) error {
	return errors.Join(t.Open(Address(node)), t.LoginHere(user, password))
}

// LoginHere submits the open login dialog and waits until it has closed.
func (t *Tab) LoginHere(user, password string) error {
	if err := t.SubmitLogin(user, password); err != nil {
		return err
	}
	return t.await(func() error {
		fields, err := t.Elements("textbox", "(?i)password")
		if err == nil && len(fields) > 0 {
			text, _ := t.Text()
			err = fmt.Errorf("%s is not logged in:\n%s", user, text)
		}
		return err
	})
}

// SubmitLogin fills in the login dialog and submits it.
func (t *Tab) SubmitLogin(user, password string) error {
	if err := t.Type("(?i)user", user); err != nil {
		return err
	}
	return t.Type("(?i)password", password+"\r")
}

// Display describes an emulated window size, color scheme and input device.
type Display struct {
	Name          string
	Width, Height int64
	Dark, Touch   bool
}

// Displays lists the displays that the web UI is designed for.
var Displays = []Display{
	{Name: "light", Width: 1280, Height: 800},
	{Name: "dark", Width: 1280, Height: 800, Dark: true},
	{Name: "phone", Width: 360, Height: 740, Touch: true},
}

// Emulate makes the tab emulate a display.
func (t *Tab) Emulate(l Display) error {
	scheme := "light"
	if l.Dark {
		scheme = "dark"
	}
	how := []chromedp.EmulateViewportOption{}
	if l.Touch {
		how = append(how, chromedp.EmulateMobile, chromedp.EmulateTouch, chromedp.EmulatePortrait)
	}
	if err := t.Do(chromedp.EmulateViewport(l.Width, l.Height, how...)); err != nil {
		return err
	}
	_, err := chromedp.Call(t.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}}})
	return err
}

// Screenshot returns a PNG image of the whole page, including the parts outside the viewport.
func (t *Tab) Screenshot() ([]byte, error) { return query(t, chromedp.FullScreenshot(100)) }

// ViewportScreenshot returns a WebP image of the viewport.
func (t *Tab) ViewportScreenshot() ([]byte, error) {
	quality := int64(85)
	shot, err := chromedp.Call(t.ctx, page.CaptureScreenshot, page.CaptureScreenshotParams{Format: page.CaptureScreenshotFormatWebp, Quality: &quality})
	return shot.Data, err
}

// HorizontalOverflow returns the number of pixels by which the page is wider than the window.
func (t *Tab) HorizontalOverflow() (int, error) {
	return query(t, chromedp.Evaluate[int]("document.documentElement.scrollWidth - document.documentElement.clientWidth"))
}

// String returns the element's role and name.
func (t Element) String() string { return strings.TrimSpace(t.Role + " " + t.Name) }

// AwaitStable waits until the page has neither changed nor waited for a response for 150 ms, which indicates that it
// has finished rendering.
func (t *Tab) AwaitStable() error {
	const still = 150 * time.Millisecond
	last, since := "", time.Now()
	return t.await(func() error {
		now, err := query(t, chromedp.Evaluate[string]("document.body.innerHTML.replace(/<time.*?time>/g, '')"))
		if now != last || t.hasPendingRequests() {
			last, since = now, time.Now()
		}
		if err == nil && time.Since(since) < still {
			err = errors.New("page keeps changing or loading")
		}
		return err
	})
}

// Matrix returns the text of the overview table's cells, by resource and node.
func (t *Tab) Matrix() (map[string]map[string]string, error) {
	return query(t, chromedp.Evaluate[map[string]map[string]string](`(() => {
		const name = (th) => (th.querySelector("a") ?? th).innerText.trim(), found = {};
		for (const table of document.querySelectorAll("table")) {
			const columns = [...table.querySelectorAll("thead th")].map(name);
			for (const row of table.querySelectorAll("tbody tr"))
				found[name(row.cells[0])] = Object.fromEntries([...row.cells].slice(1).map((cell, i) => [columns[i + 1], cell.innerText.trim()]));
		}
		return found;
	})()`))
}
