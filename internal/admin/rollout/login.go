package rollout

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// Login holds the hosts to log in to, and the account to use on all of them.
type Login struct {
	Hosts          map[string]auth.Host // only the addresses are used
	Order          []string             // the keys of Hosts
	User, Password string
}

// LogIn logs in to hosts and saves their tokens as ChangeHosts does. If some logins fail, it reports them, saves the
// remaining tokens, and returns ErrFailed.
func (e *Env) LogIn(ctx context.Context, cluster *conf.Corosync, login Login) error {
	var targets []*client.Target
	for _, name := range login.Order {
		targets = append(targets, e.Peers.Host(name, login.Hosts[name]))
	}
	added := map[string]auth.Host{}
	var failure error
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (string, error) {
		return t.Login(ctx, login.User, login.Password)
	}, func(t *client.Target, token string, err error) {
		if err != nil {
			failure = ErrFailed
			e.Report(report.NewError("HOST_AUTHENTICATION_FAILED", loginProblem(t.Name, err)))
			return
		}
		e.Report(report.NewInfo("AUTHORIZATION_SUCCESSFUL", t.Name+": Authorized"))
		added[t.Name] = auth.Host{Dests: login.Hosts[t.Name].Dests, Token: token, Pin: t.SeenPin()}
	})
	if len(added) > 0 {
		if err := e.ChangeHosts(ctx, cluster, added, nil); err != nil {
			return err
		}
	}
	return failure
}

// PlanLogIn returns a plan that runs LogIn. No host is contacted until the plan runs, so a preview cannot test a password.
func (e *Env) PlanLogIn(cluster *conf.Corosync, login Login) *Plan {
	storedOn := "this node"
	if cluster != nil {
		storedOn = strings.Join(cluster.NodeNames(), ", ")
	}
	description := fmt.Sprintf("log in as %s, and store the token and the certificate's fingerprint on %s", login.User, storedOn)
	return &Plan{deliver: e.Report, Steps: []Step{
		NewStep(description, login.Order, func(ctx context.Context) error { return e.LogIn(ctx, cluster, login) }, nil)}}
}

func loginProblem(node string, err error) string {
	var f *client.Failure
	switch {
	case errors.Is(err, client.ErrPassword):
		return node + ": Username and/or password is incorrect"
	case !errors.As(err, &f):
		return fmt.Sprintf("Unable to communicate with %s: %v", node, err)
	case f.Status == http.StatusTooManyRequests:
		return node + ": " + f.Reason
	case f.Layer == client.LayerName:
		return fmt.Sprintf("Unable to communicate with %s: %s. Check the spelling, /etc/hosts and DNS, or specify its address: "+
			"pcs host auth %s addr=<address>", node, f.Reason, node)
	}
	return fmt.Sprintf("Unable to communicate with %s: %s", node, f.Reason)
}
