package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"gpcs/test/internal/failover"
)

// This file has the processes of the connections benchmark. None of them uses TCP keepalive.

const (
	roleServe = "connections-serve"
	roleHold  = "connections-hold"
	roleChurn = "connections-churn"
)

// connectionRoles has the main function of each process. It prints a line once it is ready. The argument is a port, and for
// a client also a number of connections.
var connectionRoles = map[string]func(argument string) error{
	roleServe: serveConnections,
	roleHold:  holdConnections,
	roleChurn: churnConnections,
}

func serveConnections(port string) error {
	listener, err := (&net.ListenConfig{KeepAlive: -1}).Listen(context.Background(), "tcp", ":"+port)
	if err != nil {
		return err
	}
	fmt.Println("listening")
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go awaitEnd(conn)
	}
}

func awaitEnd(conn net.Conn) {
	_, _ = io.ReadFull(conn, make([]byte, 1)) // the connections carry no data
	_ = conn.Close()
}

func parseClient(argument string) (dial func() (net.Conn, error), count int, err error) {
	var port string
	_, err = fmt.Sscan(argument, &port, &count)
	dialer := net.Dialer{KeepAlive: -1}
	return func() (net.Conn, error) { return dialer.Dial("tcp", net.JoinHostPort(failover.VIP, port)) }, count, err
}

// holdConnections prints the Unix time in milliseconds at which its last connection has ended. It fails if they outlast
// the measurement.
func holdConnections(argument string) error {
	dial, count, err := parseClient(argument)
	if err != nil {
		return err
	}
	var open sync.WaitGroup
	for range count {
		conn, err := dial()
		if err != nil {
			return err
		}
		open.Go(func() { awaitEnd(conn) })
	}
	fmt.Println("connected")
	time.AfterFunc(4*costWindow+hangTime, func() { os.Exit(1) })
	open.Wait()
	fmt.Println(time.Now().UnixMilli())
	return nil
}

// churnConnections opens connections at a fixed rate per second, and closes each one after a second.
func churnConnections(argument string) error {
	dial, rate, err := parseClient(argument)
	if err != nil {
		return err
	}
	fmt.Println("connecting")
	for next := time.Now(); time.Since(next) < time.Second; next = next.Add(time.Second / time.Duration(rate)) {
		time.Sleep(time.Until(next))
		conn, err := dial()
		if err != nil {
			return err
		}
		time.AfterFunc(time.Second, func() {
			_ = conn.(*net.TCPConn).SetLinger(0) // TIME-WAIT would use up the client's ports
			_ = conn.Close()
		})
	}
	return fmt.Errorf("cannot open %d connections per second", rate)
}
