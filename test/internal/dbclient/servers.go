package dbclient

import (
	"context"
	"database/sql/driver"
	"fmt"
	"net"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/gomodule/redigo/redis"
	"github.com/jackc/pgx/v5/pgconn"
)

// PostgreSQL connects to the first of the IP addresses that accepts writes. It logs in as app with the password app,
// and writes to the table numbers in the database postgres.
func PostgreSQL(addresses ...string) Connect {
	return func(ctx context.Context, dial Dial) (Session, error) {
		config, err := pgconn.ParseConfig("user=app password=app dbname=postgres port=5432 sslmode=disable " +
			"target_session_attrs=read-write host=" + strings.Join(addresses, ","))
		if err != nil {
			return nil, err
		}
		config.DialFunc = dial
		conn, err := pgconn.ConnectConfig(ctx, config)
		if err != nil {
			return nil, err
		}
		return postgresqlSession{conn}, nil
	}
}

type postgresqlSession struct{ conn *pgconn.PgConn }

func (s postgresqlSession) Write(ctx context.Context, number int) error {
	return s.conn.Exec(ctx, fmt.Sprintf("insert into numbers values (%d)", number)).Close()
}

func (s postgresqlSession) Close() error { return s.conn.Conn().Close() }

// MariaDB connects to an IP address as app with the password app, and writes to the table app.numbers.
func MariaDB(address string) Connect {
	return func(ctx context.Context, dial Dial) (Session, error) {
		config := mysql.NewConfig()
		config.User, config.Passwd, config.Net, config.Addr = "app", "app", "tcp", net.JoinHostPort(address, "3306")
		config.DialFunc, config.Logger = dial, &mysql.NopLogger{}
		connector, err := mysql.NewConnector(config)
		if err != nil {
			return nil, err
		}
		conn, err := connector.Connect(ctx)
		if err != nil {
			return nil, err
		}
		return mariadbSession{conn}, nil
	}
}

type mariadbSession struct{ driver.Conn }

func (s mariadbSession) Write(ctx context.Context, number int) error {
	statement := fmt.Sprintf("insert into app.numbers values (%d)", number)
	_, err := s.Conn.(driver.ExecerContext).ExecContext(ctx, statement, nil)
	return err
}

// Redis describes a Redis server, and the set to which a writer adds its numbers.
type Redis struct {
	Address, Password, Set string
	// Replicas is the number of replicas that must confirm a write within one second for it to count as acknowledged.
	Replicas int
}

// Connect logs in to the server.
func (r Redis) Connect(ctx context.Context, dial Dial) (Session, error) {
	conn, err := redis.DialContext(ctx, "tcp", net.JoinHostPort(r.Address, "6379"), redis.DialContextFunc(dial),
		redis.DialPassword(r.Password))
	if err != nil {
		return nil, err
	}
	return redisSession{conn, r}, nil
}

type redisSession struct {
	redis.Conn
	server Redis
}

func (s redisSession) Write(ctx context.Context, number int) error {
	if _, err := redis.DoContext(s.Conn, ctx, "SADD", s.server.Set, number); err != nil || s.server.Replicas == 0 {
		return err
	}
	confirmed, err := redis.Int(redis.DoContext(s.Conn, ctx, "WAIT", s.server.Replicas, 1000))
	if err == nil && confirmed < s.server.Replicas {
		err = fmt.Errorf("%d of %d replicas confirmed the write", confirmed, s.server.Replicas)
	}
	return err
}
