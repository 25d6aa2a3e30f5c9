package app

import (
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/node/config"
)

// TestDailyCertificateWarning checks that the log names a certificate that has to be renewed once per day.
func TestDailyCertificateWarning(t *testing.T) {
	cert, _ := certtest.New(t).Issue(t, filepath.Join(t.TempDir(), "node.pem"))
	synctest.Test(t, func(t *testing.T) { // its clock begins in the year 2000, so the certificate is not valid yet
		var log process.Output
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		a := &App{cfg: new(config.Config), log: slog.New(slog.NewTextHandler(&log, nil)), ctx: ctx}
		a.cfg.Cluster.CertFile = cert
		go a.watchCertificates()
		for day := 1; day <= 3; day++ {
			synctest.Wait()
			if got := strings.Count(log.String(), cert); got != day {
				t.Fatalf("%d lines on day %d:\n%s", got, day, log.String())
			}
			<-time.After(24 * time.Hour)
		}
	})
}
