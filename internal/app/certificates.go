package app

import (
	"maps"
	"time"

	"github.com/madang-chat/madang/broker/transport"
)

// Times between two checks of the certificates.
const (
	certificateCheck     = 24 * time.Hour   // of their expiry
	certificateFileCheck = 30 * time.Second // of their files
)

// watchCertificates loads renewed certificates, and logs a warning each day while one has expired or expires soon.
func (a *App) watchCertificates() {
	a.warnOfClusterCertificate() // listeners check theirs when they open
	expiry, files := time.NewTicker(certificateCheck), time.NewTicker(certificateFileCheck)
	defer expiry.Stop()
	defer files.Stop()
	for {
		select {
		case <-expiry.C:
			a.warnOfCertificates()
		case <-files.C:
			for _, l := range a.allListeners() {
				l.ReloadChangedCertificate()
			}
		case <-a.ctx.Done():
			return
		}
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
