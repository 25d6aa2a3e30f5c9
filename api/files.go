package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"reflect"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
)

// bytesType is the media type of a file that a browser must only save.
const bytesType = "application/octet-stream"

// Params of the routes that carry a file.
type (
	uploadParams struct {
		Room string `json:"room" doc:"id of the room"`
		files.Description
	}
	downloadParams struct {
		Room     string `json:"room" doc:"id of the room"`
		ID       string `json:"id" doc:"id of the file"`
		Link     string `json:"link" doc:"from files.links, in place of a token"`
		Download bool   `json:"download" doc:"let a browser save the file, whatever its type"`
	}
	avatarParams struct {
		Namespace string `json:"namespace" doc:"namespace of the user or the room"`
		Room      string `json:"room" doc:"id of the room, or inbox~ and the user"`
		ID        string `json:"id" doc:"id of the file"`
	}
)

type userAvatar struct {
	Avatar string `json:"avatar" doc:"path of the picture, on any node"`
}

type roomAvatar struct {
	Picture string `json:"picture" doc:"path of the picture, on any node"`
}

// fileRequest is a request whose handler writes the answer itself.
type fileRequest struct {
	*http.Request
	w  *response
	id auth.Identity
}

// registerFiles adds the routes that carry a file. The other calls of files come from the table.
func (a *API) registerFiles(h huma.API) {
	s := a.cfg.Files
	if s == nil {
		return
	}
	registerUpload(a, h, "files.upload", func(r fileRequest, in *uploadParams) (files.UploadedFile, error) {
		if err := in.Check(); err != nil {
			return files.UploadedFile{}, err
		}
		u, err := s.Begin(r.Context(), r.id, in.Room, lengthOf(r.Request))
		if err != nil {
			return files.UploadedFile{}, err
		}
		defer u.Close()
		if err := receive(r.Request, u, &in.Description); err != nil {
			return files.UploadedFile{}, err
		}
		return u.Finish(r.Context(), in.Description)
	})
	registerUpload(a, h, "files.append", func(r fileRequest, in *files.FileAppendInput) (files.FileProgress, error) {
		progress, err := s.Append(r.Context(), r.id, *in, r.Body)
		return progress, uploadProblem(err)
	})
	delete(h.OpenAPI().Paths[a.operation("files.append").Path].Put.RequestBody.Content, multipartType)
	registerUpload(a, h, "user.avatar.set", func(r fileRequest, in *accounts.UserInput) (userAvatar, error) {
		address, err := a.setAvatar(r, files.Owner{User: in.User})
		return userAvatar{address}, err
	})
	registerUpload(a, h, "room.avatar.set", func(r fileRequest, in *files.RoomAvatarInput) (roomAvatar, error) {
		address, err := a.setAvatar(r, files.Owner{Room: in.Room})
		return roomAvatar{address}, err
	})
	for name, thumb := range map[string]bool{"files.download": false, "files.thumb": true} {
		registerDownload(a, h, name, func(r fileRequest, in *downloadParams) error { return a.sendFile(r, in, thumb) })
	}
	registerDownload(a, h, "avatar.get", a.sendAvatar)
}

func (a *API) setAvatar(r fileRequest, of files.Owner) (address string, err error) {
	u, err := a.cfg.Files.BeginAvatar(r.Context(), r.id, of, lengthOf(r.Request))
	if err != nil {
		return "", err
	}
	defer u.Close()
	if err := receive(r.Request, u, new(files.Description)); err != nil {
		return "", err
	}
	return u.FinishAvatar(r.Context())
}

func binarySchema() *huma.Schema { return &huma.Schema{Type: huma.TypeString, Format: "binary"} }

// registerUpload adds a route whose body is a file.
func registerUpload[In, Out any](a *API, h huma.API, name string, f func(fileRequest, *In) (Out, error)) {
	op := a.operation(name)
	op.Middlewares = huma.Middlewares{a.spendOne}
	op.Errors = append(op.Errors, http.StatusRequestTimeout, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType)
	op.Responses = map[string]*huma.Response{strconv.Itoa(op.DefaultStatus): {Content: map[string]*huma.MediaType{
		"application/json": {Schema: h.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Out](), true, "")},
	}}}
	registerTransfer(a, h, op, upward, func(r fileRequest, in *In) error {
		out, err := f(r, in)
		if err == nil {
			r.w.Header().Set("Content-Type", "application/json")
			r.w.WriteHeader(op.DefaultStatus)
			answerJSON(r.w, out)
		}
		return err
	})
	item := h.OpenAPI().Paths[op.Path]
	cmp.Or(item.Put, item.Post).RequestBody = &huma.RequestBody{Content: map[string]*huma.MediaType{
		bytesType: {Schema: binarySchema()},
		multipartType: {Schema: &huma.Schema{
			Type: huma.TypeObject, Required: []string{filePart}, Properties: map[string]*huma.Schema{filePart: binarySchema(), posterPart: binarySchema()},
		}},
	}}
}

// registerDownload adds a route whose answer is a file.
func registerDownload[In any](a *API, h huma.API, name string, f func(fileRequest, *In) error) {
	op := a.operation(name)
	op.Errors = append(op.Errors, http.StatusPreconditionFailed, http.StatusRequestedRangeNotSatisfiable)
	content := map[string]*huma.MediaType{bytesType: {Schema: binarySchema()}}
	op.Responses = map[string]*huma.Response{
		"200": {Description: "the content; common pictures, audio and video have their own type", Content: content},
		"206": {Description: "the bytes that Range asks for", Content: content},
		"304": {Description: "The content has the ETag in If-None-Match."},
	}
	registerTransfer(a, h, op, downward, f)
}

// registerTransfer adds a route that carries a file. Its params are in the path and the query, whatever its method is.
func registerTransfer[In any](a *API, h huma.API, op huma.Operation, way direction, f func(fileRequest, *In) error) {
	route := newRoute(h.OpenAPI().Components.Schemas, &rpc.Call{Method: http.MethodGet, Path: op.Path, Params: reflect.TypeFor[In]()})
	op.SkipValidateParams = true // see route.read
	for _, p := range route.params {
		op.Parameters = append(op.Parameters, p.Param)
	}
	a.carries[op.Method+" "+Base+op.Path] = way
	huma.Register(h, op, func(context.Context, *struct{}) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(hc huma.Context) {
			r, w := humago.Unwrap(hc)
			in := new(In)
			_, err := route.read(hc, nil, in)
			if details, ok := errors.AsType[*problemDetails](err); ok {
				err = details.Problem
			}
			if err == nil {
				err = f(fileRequest{r, w.(*response), identityOf(hc.Context())}, in)
			}
			if err != nil {
				a.writeProblem(w, rpc.ProblemFrom(err))
			}
		}}, nil
	})
}

// linkOf returns the link with which a request asks for a file; "" = none.
func linkOf(op *huma.Operation, r *http.Request) string {
	if op.OperationID != "files.download" && op.OperationID != "files.thumb" {
		return ""
	}
	return r.URL.Query().Get(files.LinkParam)
}

// clearCacheAtLogout lets a browser drop the avatars that it has cached for the user.
func (a *API) clearCacheAtLogout(ctx huma.Context, next func(huma.Context)) {
	if ctx.Operation().OperationID == "logout" && a.cfg.Files != nil && a.cfg.Files.Enabled() {
		ctx.SetHeader("Clear-Site-Data", `"cache"`)
	}
	next(ctx)
}
