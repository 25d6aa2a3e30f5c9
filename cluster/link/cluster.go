package link

import (
	"crypto/tls"
	"errors"
	"slices"
	"strings"
)

// clusterMark separates the name of a protocol from the id of a cluster in ALPN. A release without ids does not know
// such a name, so it refuses the connection too.
const clusterMark = "@"

var errOtherCluster = errors.New("the node belongs to another cluster, since empty nodes, a restore or a move " +
	"begin a new one; stop the nodes of the old cluster, or give the two clusters different addresses")

// SetCluster limits new connections to nodes with the same id of their cluster, except for one open protocol.
func (p *Port) SetCluster(id, openProtocol string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cluster, p.openProtocol = id, openProtocol
}

// Cluster returns the id of SetCluster, or "".
func (p *Port) Cluster() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cluster
}

// alpn returns the name of a protocol in the handshake.
func (p *Port) alpn(protocol string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cluster == "" || protocol == p.openProtocol {
		return protocol
	}
	return protocol + clusterMark + p.cluster
}

// checkProof refuses a client with the disk of another cluster or a replaced one, except for the open protocol.
func (p *Port) checkProof(c *Conn, protocol string) error {
	p.mu.Lock()
	isOpen := protocol == p.openProtocol
	p.mu.Unlock()
	if isOpen {
		return nil
	}
	return p.ProofFor(c.Peer).Check(c.Proof)
}

func protocolOf(alpn string) string {
	protocol, _, _ := strings.Cut(alpn, clusterMark)
	return protocol
}

// serverConfig returns TLS settings that offer the protocols under their names at the time of each handshake.
func (p *Port) serverConfig(protocols []string) *tls.Config {
	config := p.id.config()
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		for _, name := range hello.SupportedProtos {
			if protocol := protocolOf(name); slices.Contains(protocols, protocol) && name != p.alpn(protocol) {
				return nil, errOtherCluster
			}
		}
		if proof, ok := hello.Context().Value(proofKey{}).(*Proof); ok {
			*proof = findProof(hello.SupportedProtos)
		}
		names := make([]string, len(protocols))
		for i, protocol := range protocols {
			names[i] = p.alpn(protocol)
		}
		return p.id.config(names...), nil
	}
	return config
}
