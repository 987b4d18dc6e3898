package web

import (
	"context"
	"errors"
	"fmt"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// aimScript scrolls an element into view, and intercepts the next click if it lands on any other element.
const aimScript = `function () {
	const element = this.nodeType === Node.TEXT_NODE ? this.parentElement : this;
	element.scrollIntoView({ block: "center", behavior: "instant" });
	window.testClick?.controller.abort();
	const state = (window.testClick = { controller: new AbortController(), missed: true });
	addEventListener("click", (event) => {
		state.missed = ![element, ...(element.labels ?? [])].some((e) => e.contains(event.target));
		if (!state.missed) return;
		event.preventDefault();
		event.stopImmediatePropagation();
	}, { capture: true, once: true, signal: state.controller.signal });
}`

// missedScript ends the interception, and reports whether the click missed. A click that loaded another page counts as
// a hit.
const missedScript = `(window.testClick?.controller.abort(), window.testClick?.missed === true)`

// Press clicks the center of an element with the mouse. The page can move, replace or disable the element at any time,
// so Press tries again until the element itself has received a click. It fails if the element stays covered.
func (t *Tab) Press(role, name string) error {
	return t.await(func() error { return t.PressOnce(role, name) })
}

// PressOnce is like Press, but fails if the first click misses the element.
func (t *Tab) PressOnce(role, name string) error {
	if err := t.withElement(role, name, clickCenter); err != nil {
		return err
	}
	// The evaluation fails if the click has started to load another page.
	if missed, err := query(t, chromedp.Evaluate[bool](missedScript)); err == nil && missed {
		return fmt.Errorf("the click missed the %s that matches %q", role, name)
	}
	return nil
}

func clickCenter(ctx context.Context, target *chromedp.Target, id cdp.BackendNodeID) error {
	element, err := cdp.Call(ctx, target, dom.ResolveNode, dom.ResolveNodeParams{BackendNodeID: id, ObjectGroup: "elements"})
	if err != nil {
		return err
	}
	aim := runtime.CallFunctionOnParams{ObjectID: element.Object.ObjectID, FunctionDeclaration: aimScript}
	aimed, err := cdp.Call(ctx, target, runtime.CallFunctionOn, aim)
	if err != nil {
		return err
	}
	if aimed.ExceptionDetails != nil {
		return &chromedp.ExceptionError{ExceptionDetails: aimed.ExceptionDetails}
	}
	shape, err := cdp.Call(ctx, target, dom.GetContentQuads, dom.GetContentQuadsParams{BackendNodeID: id})
	if err != nil || len(shape.Quads) == 0 {
		return errors.Join(err, errors.New("element is not visible"))
	}
	at := shape.Quads[0] // x and y of each corner
	return chromedp.Do(ctx, chromedp.MouseClickXY((at[0]+at[4])/2, (at[1]+at[5])/2))
}
