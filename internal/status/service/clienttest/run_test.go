package clienttest

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/status/service"
)

func TestUse_AutomaticTestAcceptsClientErrors(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(r.URL.Path[1:])
		w.WriteHeader(status)
	}))
	defer server.Close()
	for _, test := range []struct {
		status              string
		isAutomatic, passes bool
	}{{"200", false, true}, {"302", false, true}, {"403", false, false}, {"403", true, true}, {"502", true, false}} {
		_, err := use(t.Context(), machine.Or(nil), service.Test{Target: server.URL + "/" + test.status, IsAutomatic: test.isAutomatic}, "", "")
		if (err == nil) != test.passes {
			t.Errorf("use(%+v) = %v", test, err)
		}
	}
}

func TestUse_DatabaseMustAcceptTheConnectionItself(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	test := service.Test{Target: listener.Addr().String(), IsAutomatic: true}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := use(ctx, machine.Or(nil), test, "", ""); err == nil {
		t.Error("use() = nil for a server that hangs, want an error")
	}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = io.Copy(io.Discard, conn)
			_ = conn.Close()
		}
	}()
	if _, err := use(t.Context(), machine.Or(nil), test, "", ""); err != nil {
		t.Errorf("use() = %v, want nil", err)
	}
}
