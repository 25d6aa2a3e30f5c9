package files

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// partTime limits the wait for the response to a part, so that no proxy ends a request while the nodes copy its file.
const partTime = 10 * time.Second

// FileAppendInput are the params of Append. The sizes and the description count only in the first request.
type FileAppendInput struct {
	Room string `json:"room" doc:"id of the room"`
	Description
	Size      int64  `json:"size,omitempty" doc:"bytes of the whole file, in the first request"`
	ThumbSize int64  `json:"thumb_size,omitempty" doc:"bytes of a poster, with which the first request's body begins"`
	Upload    string `json:"upload,omitempty" doc:"from the response to the first request"`
	Offset    int64  `json:"offset,omitempty" doc:"position of the body in the file"`
	Cancel    bool   `json:"cancel,omitempty" doc:"end the unfinished upload, and delete its bytes"`
}

// Append adds a body of any length to an upload in parts. If the body breaks off, the upload keeps the bytes that have
// arrived, and Append returns the error of the reader.
func (s *Service) Append(
	ctx context.Context, id auth.Identity, in FileAppendInput, body io.Reader,
) (FileProgress, error) {
	part := FilePutInput{Room: in.Room, Description: in.Description, Size: in.Size, Upload: in.Upload, Offset: in.Offset}
	switch {
	case in.Cancel:
		return s.routeInTime(ctx, forwardedPart{Caller: id, Part: part, Cancel: true})
	case in.Offset < 0 || in.ThumbSize < 0:
		return FileProgress{}, problem.New(problem.BadPayload, "offset and thumb_size must be 0 or more.")
	case in.Upload != "":
		return s.putAll(ctx, id, part, body)
	}
	x, err := s.beginSeries(ctx, id, &part, body, in.ThumbSize)
	if err != nil {
		return FileProgress{}, err
	}
	part.Upload = x.id
	progress, err := s.putAll(ctx, id, part, body)
	if err != nil {
		x.cancel(ctx) // The client cannot continue, since it lacks the id.
	}
	return progress, err
}

// putAll cuts a body into parts, and passes them to the node that has the upload.
func (s *Service) putAll(ctx context.Context, id auth.Identity, in FilePutInput, body io.Reader) (FileProgress, error) {
	ctx = context.WithoutCancel(ctx) // The last bytes of a broken connection count too.
	data := new(bytes.Buffer)
	for {
		data.Reset()
		n, readErr := io.CopyN(data, body, partSize)
		in.Data = data.Bytes()
		progress, err := s.routeInTime(ctx, forwardedPart{Caller: id, Part: in})
		if err != nil || errors.Is(readErr, io.EOF) || progress.File != nil {
			return progress, err
		}
		if readErr != nil {
			return FileProgress{}, readErr
		}
		in.Offset += n
	}
}

func (s *Service) routeInTime(ctx context.Context, p forwardedPart) (FileProgress, error) {
	ctx, cancel := context.WithTimeout(ctx, partTime)
	defer cancel()
	return s.route(ctx, p)
}
