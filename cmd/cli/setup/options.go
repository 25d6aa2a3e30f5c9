// Package setup makes the files of a new installation for `madang init`: configurations, secrets, and the files of a
// proxy and of Prometheus.
package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/madang-chat/madang/node/config"
)

// Options are the flags of `madang init`.
type Options struct {
	Dir   string   // absolute path under which a node reads its files
	Name  string   // of a single node
	Nodes []string // HOST or NAME=HOST of each node of a cluster; none = a single node
	Admin string

	Domain            string // name under which clients reach the service; "" = unknown
	CertFile, KeyFile string // "" = make a self-signed certificate
	HasACME           bool   // the node orders its certificate instead

	Advertise []string // Clients reach each of Nodes under its host here. Without hosts they use Domain.

	BackupURL         string // The continuous backup goes to this bucket or directory.
	BackupCredentials string // This file has the access key of the bucket.

	Proxy          string   // haproxy, nginx or ""
	ProxyAddresses []string // none = the proxy runs on the machine of a node

	App     string // origin of the pages of an app whose backend governs the chat; "" = none
	Webhook string // URL at which that backend receives user.unread; "" = none
	IsLive  bool   // The app has public rooms that guests read.
}

// Node is one node of the installation.
type Node struct {
	Name string
	Host string // IP address or host name under which the other nodes, a proxy and Prometheus reach it

	ClientHost string // Clients reach the node under this host. It is "" without --advertise.
}

// Address returns host:port for a port of the node.
func (n Node) Address(port string) string { return net.JoinHostPort(n.Host, port) }

// HasIP reports whether the host is an IP address.
func (n Node) HasIP() bool { return isIP(n.Host) }

// Bind returns the address on which the node opens a port. With a host name it listens on all addresses, because a
// machine often resolves its own name to loopback.
func (n Node) Bind(port string) string {
	if n.HasIP() {
		return n.Address(port)
	}
	return ":" + port
}

// plainName matches the names that can stand in a path, a shell command and the file of a proxy without quotes.
var plainName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,252}$`)

func isIP(host string) bool {
	a, err := netip.ParseAddr(host)
	return err == nil && a.Zone() == ""
}

func isHost(host string) bool {
	if isIP(host) {
		return !netip.MustParseAddr(host).IsUnspecified()
	}
	return plainName.MatchString(host)
}

func (o *Options) check() error {
	switch {
	case o.Domain != "" && !isHost(o.Domain):
		return fmt.Errorf("--domain %q must be a host name or an IP address, without scheme and port", o.Domain)
	case o.Proxy != "" && proxyFiles[o.Proxy] == "":
		return fmt.Errorf("--proxy %q must be haproxy or nginx", o.Proxy)
	case o.Proxy != "" && o.Domain == "":
		return errors.New("--proxy needs --domain, the name under which clients reach the proxy")
	case o.Proxy == "" && len(o.ProxyAddresses) > 0:
		return errors.New("--proxy-address needs --proxy")
	case len(o.Nodes) == 0 && len(o.ProxyAddresses) > 0:
		return errors.New("--proxy-address needs --nodes: a single node expects its proxy on the same machine")
	case o.HasACME && (o.Domain == "" || isIP(o.Domain)):
		return errors.New("--acme needs --domain with a name that points at this machine")
	case o.HasACME && (o.CertFile != "" || o.Proxy != "" || len(o.Nodes) > 0):
		return errors.New("--acme is for a single node, and cannot be combined with --cert, --proxy or --nodes")
	case (o.CertFile == "") != (o.KeyFile == ""):
		return errors.New("--cert and --key must be given together")
	case o.CertFile != "" && o.Domain == "":
		return errors.New("--cert needs --domain, a name in the certificate")
	case strings.Contains(o.Admin, "/"):
		return errors.New("--admin must be a user without a namespace, because only such an admin may manage the cluster")
	}
	return cmp.Or(o.checkAdvertise(), o.checkApp())
}

func (o *Options) checkAdvertise() error {
	switch {
	case len(o.Advertise) == 0:
		return nil
	case len(o.Advertise) != len(o.Nodes):
		return errors.New("--advertise must name one host for each of --nodes, in the same order")
	case o.Proxy != "":
		return errors.New("--advertise cannot be combined with --proxy, because clients then reach only the proxy")
	case o.Domain == "":
		return errors.New("--advertise needs --domain, the name that clients use first")
	}
	for _, host := range o.Advertise {
		if !isHost(host) {
			return fmt.Errorf("--advertise: %q must be a host name or an IP address, without scheme and port", host)
		}
	}
	return nil
}

// nodes returns the nodes of the installation. A node without a name is called like its host. If that is an IP address,
// the node gets a number, since its name must stay when its address changes.
func (o *Options) nodes() ([]Node, error) {
	if len(o.Nodes) == 0 {
		return []Node{{Name: o.Name, Host: "127.0.0.1"}}, nil
	}
	if len(o.Nodes) != 3 && len(o.Nodes) != 5 {
		return nil, fmt.Errorf("--nodes must name 3 or 5 nodes, not %d; more nodes can join later", len(o.Nodes))
	}
	var nodes []Node
	for i, text := range o.Nodes {
		name, host, hasName := strings.Cut(strings.TrimSpace(text), "=")
		if !hasName {
			host = name
		}
		if !hasName && isIP(host) {
			name = fmt.Sprint("n", i+1)
		}
		isSame := func(n Node) bool { return strings.EqualFold(n.Name, name) || strings.EqualFold(n.Host, host) }
		switch {
		case !isHost(host) || !plainName.MatchString(name):
			return nil, fmt.Errorf("--nodes: %q must be HOST or NAME=HOST, with a host name or an IP address and no port", text)
		case slices.ContainsFunc(nodes, isSame):
			return nil, fmt.Errorf("--nodes: %q repeats the name or host of another node", text)
		case name == o.Proxy || name == prometheusDir:
			return nil, fmt.Errorf("--nodes: the directory %s has other files; give the node another name, as in n%d=%s", name, i+1, host)
		}
		nodes = append(nodes, Node{Name: name, Host: host})
	}
	for i, host := range o.Advertise {
		nodes[i].ClientHost = host
	}
	return nodes, nil
}

// trustedProxies returns the addresses from which the proxy connects to the nodes.
func (o *Options) trustedProxies(nodes []Node) ([]string, error) {
	for _, address := range o.ProxyAddresses {
		if _, err := config.ParseNetwork(address); err != nil {
			return nil, fmt.Errorf("--proxy-address: %w", err)
		}
	}
	if o.Proxy == "" || len(o.ProxyAddresses) > 0 {
		return o.ProxyAddresses, nil
	}
	var addresses []string
	for _, n := range nodes {
		if !n.HasIP() {
			return nil, errors.New("--proxy needs --proxy-address when --nodes has host names, because nodes trust a proxy by its IP address")
		}
		addresses = append(addresses, n.Host)
	}
	return addresses, nil
}
