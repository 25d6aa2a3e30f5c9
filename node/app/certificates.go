package app

import (
	"maps"
	"time"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/clock"
)

// certificateCheck is the time between two checks of the certificates' expiry.
const certificateCheck = 24 * time.Hour

// watchCertificates logs a warning each day while a certificate has expired or expires soon.
func (a *App) watchCertificates() {
	a.warnOfClusterCertificate() // listeners check theirs when they open
	for clock.Sleep(a.ctx, certificateCheck) {
		a.warnOfCertificates()
	}
}

// allListeners returns the open listeners for MQTT and HTTP by name.
func (a *App) allListeners() map[string]*transport.Listener {
	all := maps.Clone(a.listeners)
	for _, s := range []*webServer{a.web, a.ops} {
		if s != nil {
			all[s.name] = s.listener
		}
	}
	return all
}

func (a *App) warnOfCertificates() {
	for _, l := range a.allListeners() {
		l.WarnOfExpiry()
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
