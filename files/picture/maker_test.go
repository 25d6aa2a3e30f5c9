package picture

import (
	"bytes"
	"context"
	"errors"
	"image"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMaker(Config{InProcess: true, Children: 1})
		file := asPNG(image.NewGray(image.Rect(0, 0, 1, 1)))
		start := func(ctx context.Context, src io.Reader) chan error {
			done := make(chan error, 1)
			go func() {
				_, err := m.Preview(ctx, src, typePNG)
				done <- err
			}()
			synctest.Wait()
			return done
		}
		r, w := io.Pipe()
		first := start(t.Context(), r)

		began := time.Now()
		if err := <-start(t.Context(), bytes.NewReader(file)); !errors.Is(err, ErrBusy) || time.Since(began) != 10*time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancelled, waiting := start(ctx, bytes.NewReader(file)), start(t.Context(), bytes.NewReader(file))
		cancel()
		if err := <-cancelled; !errors.Is(err, context.Canceled) || len(waiting) > 0 {
			t.Errorf("%v, and %d answers without a free place", err, len(waiting))
		}
		must(w.Write(file))
		w.Close()
		if err := errors.Join(<-first, <-waiting); err != nil {
			t.Error(err)
		}
	})
}
