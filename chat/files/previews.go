package files

import (
	"context"
	"errors"
	"time"

	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/storage"
)

const decoderTimeout = 10 * time.Second // of the wait for a decoder

var errDecodersBusy = errors.New("too many pictures wait for their previews")

// withDecoder calls decode when a decoder is free and it is the user's turn. It refuses an unsupported type at once.
func (s *Service) withDecoder(ctx context.Context, user storage.UserKey, kind string, decode func() (picture.Preview, error)) (picture.Preview, error) {
	if !s.cfg.Pictures.Decodes(kind) {
		return picture.Preview{}, picture.ErrUnsupported
	}
	ctx, cancel := context.WithTimeoutCause(ctx, decoderTimeout, errDecodersBusy)
	defer cancel()
	if err := s.cfg.Decoders.Acquire(ctx, user); err != nil {
		return picture.Preview{}, err
	}
	defer s.cfg.Decoders.Release(user)
	return decode()
}
