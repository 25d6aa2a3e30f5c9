package stream

import (
	"bufio"
	"context"
	"errors"
	"io"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Copy streams a body until its end. It calls abort if the stream ends first, which must make a waiting Read fail.
func (s *Service) Copy(ctx context.Context, id auth.Identity, in StreamStartInput, body io.Reader, abort func()) (StreamState, error) {
	state, err := s.Start(ctx, id, in)
	if err != nil || state.End != "" {
		return state, err
	}
	room := storage.RoomKey{NS: id.Namespace, Room: in.Room}
	whole, err := s.copyPieces(id, room, state.Seq, body, abort)
	ctx = context.WithoutCancel(ctx) // a lost connection must still end the stream
	if p, ok := errors.AsType[*problem.Problem](err); ok && p.Code != problem.NotFound {
		_ = s.endEarly(ctx, room, state.Seq, command.StreamInterrupted) // after a failure the leader ends it
		return StreamState{}, p
	}
	return s.End(ctx, id, StreamEndInput{Room: in.Room, Seq: state.Seq, Text: string(whole), IsInterrupted: err != nil})
}

func (s *Service) copyPieces(id auth.Identity, room storage.RoomKey, seq uint64, body io.Reader, abort func()) (whole []byte, err error) {
	st, err := s.write(id, room, seq, new(uint), nil)
	if err != nil {
		return nil, err
	}
	done := make(chan struct{})
	defer func() { done <- struct{}{} }() // so abort never runs after the return
	go func() {
		select {
		case <-st.ended:
			abort()
			<-done
		case <-done:
		}
	}()
	pieces := bufio.NewScanner(body)
	for pieces.Split(wholeCodePoints); pieces.Scan(); {
		if !utf8.Valid(pieces.Bytes()) {
			return nil, problem.New(problem.BadPayload, "The body must be text in UTF-8.")
		}
		if _, err := s.write(id, room, seq, new(uint(len(whole))), pieces.Bytes()); err != nil {
			return nil, err
		}
		whole = append(whole, pieces.Bytes()...)
	}
	return whole, pieces.Err()
}

// wholeCodePoints is a bufio.SplitFunc for all that has arrived, without the start of an incomplete code point.
func wholeCodePoints(data []byte, atEOF bool) (n int, piece []byte, err error) {
	for n < len(data) && (atEOF || utf8.FullRune(data[n:])) {
		_, size := utf8.DecodeRune(data[n:])
		n += size
	}
	if n == 0 {
		return 0, nil, nil
	}
	return n, data[:n], nil
}
