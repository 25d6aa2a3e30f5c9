package cluster_test

import (
	"context"
	"fmt"
	"net"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// zone resolves the names in its maps. All other names do not exist.
type zone struct {
	hosts map[string][]string
	srv   map[string][]*net.SRV
	ports map[string]string // address in the zone -> the test's port behind it
}

func lookup[T any](records map[string][]T, name string) ([]T, error) {
	if records[name] == nil {
		return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	}
	return records[name], nil
}

func (z *zone) LookupHost(_ context.Context, host string) ([]string, error) {
	return lookup(z.hosts, host)
}

func (z *zone) LookupSRV(_ context.Context, _, _, name string) (string, []*net.SRV, error) {
	records, err := lookup(z.srv, name)
	return name, records, err
}

// dial also takes names, since the targets of SRV records are names.
func (z *zone) dial(ctx context.Context, kind, address string) (net.Conn, error) {
	if host, port, _ := net.SplitHostPort(address); z.hosts[host] != nil {
		address = net.JoinHostPort(z.hosts[host][0], port)
	}
	return sim.Dial(ctx, kind, z.ports[address])
}

// TestNodesFindEachOtherByName checks that nodes find each other by a name with several addresses and by SRV records,
// even if another name does not exist.
func TestNodesFindEachOtherByName(t *testing.T) {
	t.Parallel()
	for name, seeds := range map[string][]string{
		"addresses": {"dns:nodes.test:7946", "dns:nobody.test:7946"}, "SRV": {"dns+srv:_madang._tcp.test"},
	} {
		sim.Run(t, name, func(t *testing.T) {
			z := &zone{hosts: map[string][]string{}, srv: map[string][]*net.SRV{}, ports: map[string]string{}}
			configs := several(t, 3)
			for i := range configs {
				cfg, ip, host := &configs[i], fmt.Sprint("192.0.2.", i+1), fmt.Sprintf("n%d.test", i+1)
				z.hosts["nodes.test"], z.hosts[host] = append(z.hosts["nodes.test"], ip), []string{ip}
				z.srv["_madang._tcp.test"] = append(z.srv["_madang._tcp.test"], &net.SRV{Target: host + ".", Port: 7946})
				z.ports[ip+":7946"] = cfg.Address
				cfg.Address, cfg.Seeds, cfg.DNS = ip+":7946", seeds, z
				cfg.Port.DialWith(z.dial)
			}
			nodes := founded(t, configs)
			nodes[2].put(t, "hello")
			for _, n := range nodes {
				n.close(t)
			}
		})
	}
}
