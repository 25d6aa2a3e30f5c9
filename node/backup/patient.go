package backup

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
)

const (
	patience      = 10 * time.Minute // for one request
	maxRetryPause = 15 * time.Second
	progressEvery = 10 * time.Second
)

// Patient returns t for a command that reads a backup. It repeats failed reads for minutes, and logs their progress.
// It does not repeat the first request, so that a wrong address fails at once.
func Patient(t Target, log *slog.Logger) Target {
	p := &patient{Target: Unwrap(t), log: log}
	p.warnings.Interval, p.progress.Interval = progressEvery, progressEvery
	p.progress.Do(func() {}) // the first line comes after one interval
	e, ok := t.(*Encrypted)
	if !ok {
		return p
	}
	outer := &Encrypted{Target: p, keys: e.keys}
	outer.selected.Store(e.selected.Load())
	return outer
}

type patient struct {
	Target

	log                *slog.Logger
	hasAnswered        atomic.Bool
	objects, bytes     atomic.Int64
	warnings, progress rate.Sometimes
}

// isTransient reports whether a request has failed because of the network or the state of the server.
func isTransient(err error) bool {
	var failure interface{ IsTransient() bool }
	return errors.As(err, &failure) && failure.IsTransient()
}

func (p *patient) repeat(ctx context.Context, request func() error) error {
	began, retry := clock.Now(), backoff.New(time.Second, maxRetryPause)
	for {
		err := request()
		if err == nil {
			p.hasAnswered.Store(true)
		}
		if !isTransient(err) || !p.hasAnswered.Load() || ctx.Err() != nil || clock.Since(began) >= patience {
			return err
		}
		p.warnings.Do(func() { p.log.Warn("a request has failed, and is repeated for ten minutes", "err", err) })
		if !clock.Sleep(ctx, retry.Next()) {
			return ctx.Err()
		}
	}
}

// List calls f once for each name, even if a later page fails.
func (p *patient) List(ctx context.Context, dir string, f func(string, int64, time.Time)) error {
	isListed := map[string]bool{}
	return p.repeat(ctx, func() error {
		return p.Target.List(ctx, dir, func(name string, size int64, modified time.Time) {
			if !isListed[name] {
				isListed[name] = true
				f(name, size, modified)
			}
		})
	})
}

func (p *patient) Open(ctx context.Context, name string, size int64) (io.ReadSeekCloser, error) {
	r := &patientReader{patient: p, ctx: ctx}
	err := p.repeat(ctx, func() (err error) {
		r.ReadSeekCloser, err = p.Target.Open(ctx, name, size)
		return err
	})
	if err != nil {
		return nil, err
	}
	p.objects.Add(1)
	return r, nil
}

// patientReader relies on the reader of a bucket, whose failed Read returns no bytes and keeps its offset.
type patientReader struct {
	io.ReadSeekCloser

	patient *patient
	ctx     context.Context
}

func (r *patientReader) Read(b []byte) (n int, err error) {
	p := r.patient
	err = p.repeat(r.ctx, func() (err error) {
		n, err = r.ReadSeekCloser.Read(b)
		return err
	})
	bytes := p.bytes.Add(int64(n))
	p.progress.Do(func() { p.log.Info("downloaded so far", "objects", p.objects.Load(), "bytes", bytes) })
	return n, err
}
