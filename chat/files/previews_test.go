package files

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/storage"
)

func withOneDecoder() *Service {
	decoders := turns.NewFair[storage.UserKey](1, 1)
	return &Service{cfg: Config{Pictures: picture.NewMaker(picture.Config{}), Decoders: decoders}}
}

func TestQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, finish := withOneDecoder(), make(chan error)
		start := func(ctx context.Context, user string) chan error {
			done := make(chan error, 1)
			go func() {
				_, err := s.withDecoder(ctx, storage.UserKey{User: user}, "image/png", func() (picture.Preview, error) { return picture.Preview{}, <-finish })
				done <- err
			}()
			synctest.Wait()
			return done
		}
		first := start(t.Context(), "ann")

		began := time.Now()
		if err := <-start(t.Context(), "bob"); !errors.Is(err, errDecodersBusy) || time.Since(began) != 10*time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancelled, second, other := start(ctx, "cat"), start(t.Context(), "ann"), start(t.Context(), "bob")
		cancel()
		if err := <-cancelled; !errors.Is(err, context.Canceled) || len(second) > 0 {
			t.Errorf("%v, and %d answers without a free place", err, len(second))
		}
		for i, done := range []chan error{first, other, second} {
			finish <- nil
			if err := <-done; err != nil {
				t.Errorf("picture %d: %v", i, err)
			}
		}
	})
}

func TestUnsupportedFileDoesNotWaitForADecoder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withOneDecoder()
		if err := s.cfg.Decoders.Acquire(t.Context(), storage.UserKey{User: "ann"}); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		_, err := s.withDecoder(t.Context(), storage.UserKey{User: "bob"}, "application/pdf", nil)
		if !errors.Is(err, picture.ErrUnsupported) || time.Since(began) != 0 {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}
