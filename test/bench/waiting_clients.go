package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/jackc/pgx/v5"

	"gpcs/test/internal/failover"
)

// This file has the clients of waitingClients.

const (
	databaseURL  = "postgres://app:app@" + databaseIP + "/postgres"
	longQuery    = "select pg_sleep(3600)"
	listen       = "listen news"
	download     = "download"
	downloadPort = "8080"
)

// waitingKinds has a function for each kind of client. It runs one client with default settings on a host.
var waitingKinds = map[string]func(ctx context.Context, c *failover.Cluster, host string) error{
	"libpq": func(ctx context.Context, c *failover.Cluster, host string) error {
		return runProgram(ctx, c, host, "psql", databaseURL, "--command", longQuery)
	},
	"pgx": func(ctx context.Context, c *failover.Cluster, host string) error {
		return withSession(ctx, c, host, func(conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, longQuery)
			return err
		})
	},
	"LISTEN": func(ctx context.Context, c *failover.Cluster, host string) error {
		return withSession(ctx, c, host, func(conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, listen)
			if err == nil {
				_, err = conn.WaitForNotification(ctx)
			}
			return err
		})
	},
	download: func(ctx context.Context, c *failover.Cluster, host string) error {
		return runProgram(ctx, c, host, "curl", "--noproxy", "*", "http://"+failover.VIP+":"+downloadPort+"/download")
	},
}

func runProgram(ctx context.Context, c *failover.Cluster, host string, argv ...string) error {
	cmd := c.Command(host, argv...)
	if err := c.Start(host, cmd); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })()
	return cmd.Wait()
}

func withSession(ctx context.Context, c *failover.Cluster, host string, use func(*pgx.Conn) error) error {
	network, err := c.Network(host)
	if err != nil {
		return err
	}
	defer network.Close()
	config, err := pgx.ParseConfig(databaseURL)
	if err != nil {
		return err
	}
	config.DialFunc = network.Dial
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return use(conn)
}

// connectBystanders connects to the addresses that stay on the nodes: their own, and their stayingIPs. The function that it
// returns checks that all these connections still work.
func connectBystanders(ctx context.Context, c *failover.Cluster, nodes []string) (check func() error, err error) {
	var conns []net.Conn
	for _, node := range nodes {
		port, err := serveEcho(ctx, c, node)
		if err != nil {
			return nil, err
		}
		for _, ip := range []string{nodeIPs[node], stayingIPs[node]} {
			conn, err := c.Client.Dial(ctx, "tcp", net.JoinHostPort(ip, port))
			if err != nil {
				return nil, err
			}
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			conns = append(conns, conn)
		}
	}
	return func() error {
		for _, conn := range conns {
			_, writeErr := conn.Write([]byte{'x'})
			_, readErr := io.ReadFull(conn, make([]byte, 1))
			if err := errors.Join(writeErr, readErr); err != nil {
				return fmt.Errorf("a connection to an address that has not moved: %w", err)
			}
		}
		return nil
	}, nil
}

// serveEcho runs an echo server on all addresses of a node until ctx ends.
func serveEcho(ctx context.Context, c *failover.Cluster, node string) (port string, err error) {
	network, err := c.Network(node)
	if err != nil {
		return "", err
	}
	defer network.Close()
	listener, err := network.Listen("tcp", ":0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				_, _ = io.Copy(conn, conn)
				_ = conn.Close()
			}()
		}
	}()
	_, port, err = net.SplitHostPort(listener.Addr().String())
	return port, err
}
