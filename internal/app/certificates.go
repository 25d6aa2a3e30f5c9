package app

import (
	"time"

	"github.com/madang-chat/madang/broker/transport"
)

// certificateCheck is the time between two checks of the expiry of certificates.
const certificateCheck = 24 * time.Hour

// watchCertificates logs a warning each day while a certificate has expired or expires soon.
func (a *App) watchCertificates() {
	a.warnOfClusterCertificate() // listeners check theirs when they open
	tick := time.NewTicker(certificateCheck)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			a.warnOfCertificates()
		case <-a.ctx.Done():
			return
		}
	}
}

func (a *App) warnOfCertificates() {
	for _, l := range a.listeners {
		l.WarnOfExpiry()
	}
	for _, s := range []*webServer{a.web, a.ops} {
		if s != nil {
			s.listener.WarnOfExpiry()
		}
	}
	a.warnOfClusterCertificate()
}

// warnOfClusterCertificate checks the file. The node reads the file only at its start, so a new certificate needs a
// restart.
func (a *App) warnOfClusterCertificate() {
	file := a.cfg.Cluster.CertFile
	if file == "" {
		return
	}
	if err := transport.CheckValidity(file); err != nil {
		a.log.Warn("renew the certificate of the cluster port and restart the node", "file", file, "reason", err)
	}
}
