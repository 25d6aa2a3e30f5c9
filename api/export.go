package api

import (
	"bufio"
	"compress/gzip"
	"context"
	"io"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/accept"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
)

// Exports and imports have no size limit. They hold a few pages in memory. Between two pages they keep nothing of the
// store open, however slow the client is.
const (
	linesType     = "application/x-ndjson"
	exportPart    = 64 << 10
	exportStep    = 60 * time.Second // for the client to read a part
	importStep    = 60 * time.Second // for the client to send more data
	maxExports    = 4                // at the same time
	exportsOfUser = 2
)

type exportNamespaceRequest struct {
	Namespace string `path:"namespace" doc:"name of the namespace"`
	ExportOptions
}

type exportRoomRequest struct {
	Room  string `path:"room" doc:"the room's id"`
	After uint64 `query:"after" doc:"only the entries after this seq, such as head of the last export"`
	ExportOptions
}

// ExportOptions are common to all exports. It is exported because huma reads only such fields.
type ExportOptions struct {
	AcceptEncoding string `header:"Accept-Encoding" hidden:"true"`
	Consistency    string `query:"consistency" enum:"strong" doc:"strong: with everything that was acknowledged before, on any node, except read marks sent over MQTT"`
}

type roomRequest struct {
	Room string `path:"room" doc:"id of the room"`
}

type importRequest struct {
	Room       string `path:"room" doc:"id of the room"`
	AcceptLoss bool   `query:"accept_loss" doc:"import even if the retention will delete entries of the room"`
}

type exportUserRequest struct {
	User string `path:"user" doc:"the user's name"`
	ExportOptions
}

func (a *API) registerExport(h huma.API) {
	lines := func(name string) huma.Operation {
		op := a.operation(name)
		op.Responses = map[string]*huma.Response{"200": {
			Description: "lines of JSON", Content: map[string]*huma.MediaType{linesType: {Schema: &huma.Schema{Type: huma.TypeString}}},
		}}
		return op
	}
	huma.Register(h, lines("room.export"), func(ctx context.Context, in *exportRoomRequest) (*huma.StreamResponse, error) {
		return a.export(ctx, in.ExportOptions, func() (*transfer.Export, error) {
			return a.cfg.Transfer.ExportRoom(identityOf(ctx), in.Room, in.After)
		})
	})
	whole := lines("namespaces.export")
	huma.Register(h, whole, func(ctx context.Context, in *exportNamespaceRequest) (*huma.StreamResponse, error) {
		return a.export(ctx, in.ExportOptions, func() (*transfer.Export, error) {
			return a.cfg.Transfer.ExportNamespace(identityOf(ctx), in.Namespace)
		})
	})
	huma.Register(h, lines("user.export"), func(ctx context.Context, in *exportUserRequest) (*huma.StreamResponse, error) {
		return a.export(ctx, in.ExportOptions, func() (*transfer.Export, error) {
			return a.cfg.Transfer.ExportUser(identityOf(ctx), in.User)
		})
	})
	imports := a.operation("room.import")
	imports.Errors = append(imports.Errors, http.StatusRequestEntityTooLarge)
	huma.Register(h, imports, func(ctx context.Context, in *importRequest) (*huma.StreamResponse, error) {
		if err := a.cfg.Transfer.MayImport(identityOf(ctx), in.Room); err != nil {
			return nil, fail(err)
		}
		if !a.importing.CompareAndSwap(false, true) {
			return nil, fail(problem.New(problem.Conflict, "This node is already importing a room; wait for that, or use another node.").After(retryStart))
		}
		return &huma.StreamResponse{Body: func(hc huma.Context) {
			r, w := humago.Unwrap(hc)
			got, err := func() (transfer.ImportedRoom, error) {
				defer a.importing.Store(false) // before the rest of a refused body is read
				id := identityOf(hc.Context())
				service := a.cfg.Transfer
				if in.AcceptLoss {
					service = service.AcceptingLoss()
				}
				return service.ImportRoom(r.Context(), id, in.Room, &whileLoggedIn{r: r.Body, calls: a.cfg.Calls, id: id})
			}()
			control := http.NewResponseController(w)
			_ = control.SetWriteDeadline(clock.Deadline(exportStep))
			if err != nil {
				a.writeProblem(w, rpc.ProblemFrom(err))
				_ = control.Flush()
				_, _ = io.CopyN(io.Discard, r.Body, a.cfg.Discard()) // see body.finish
				return
			}
			answerJSON(w, got)
		}}, nil
	})
	op := h.OpenAPI().Paths[imports.Path].Post
	op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{linesType: {Schema: &huma.Schema{Type: huma.TypeString}}}}
	op.Responses["200"] = &huma.Response{Description: "OK", Content: map[string]*huma.MediaType{
		"application/json": {
			Schema: h.OpenAPI().Components.Schemas.Schema(
				reflect.TypeFor[transfer.ImportedRoom](), true, "ImportedRoom"),
		},
	}}
}

func answerJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = jsonFormat.Marshal(w, v) // ignore an error: the client is gone
}

// export streams an export. If it fails, the connection is cut, so that the client notices that the export is
// incomplete.
func (a *API) export(
	ctx context.Context, o ExportOptions, of func() (*transfer.Export, error),
) (*huma.StreamResponse, error) {
	if err := a.await(ctx, o.Consistency); err != nil {
		return nil, fail(err)
	}
	e, err := of()
	if err != nil {
		return nil, fail(err)
	}
	done, err := a.budgets.export(ctx)
	if err != nil {
		return nil, fail(err)
	}
	return &huma.StreamResponse{Body: func(hc huma.Context) {
		defer done()
		r, w := humago.Unwrap(hc)
		h := w.Header()
		h.Set("Content-Type", linesType)
		if r.Method == http.MethodHead {
			return
		}
		out := bufio.NewWriterSize(&whileLoggedIn{
			w: &patient{w: w, control: http.NewResponseController(w), step: exportStep}, calls: a.cfg.Calls, id: identityOf(ctx),
		}, exportPart)
		var to io.Writer = out
		end := out.Flush
		if accept.Encoding(o.AcceptEncoding, "gzip") {
			h.Set("Content-Encoding", "gzip")
			z := gzip.NewWriter(out)
			to, end = z, func() error {
				if err := z.Close(); err != nil {
					return err
				}
				return out.Flush()
			}
		}
		if err := e.WriteTo(r.Context(), to); err != nil || end() != nil {
			a.log.Info("an export was not finished", "err", err)
			panic(http.ErrAbortHandler)
		}
	}}, nil
}

// whileLoggedIn passes on the parts of an export or an import until the caller's login is ended. The token may expire
// meanwhile.
type whileLoggedIn struct {
	r     io.Reader
	w     io.Writer
	calls *calls.Calls
	id    auth.Identity
}

func (l *whileLoggedIn) check() error {
	l.id.Expires = time.Time{}
	return l.calls.StillThere(l.id)
}

func (l *whileLoggedIn) Write(p []byte) (int, error) {
	if err := l.check(); err != nil {
		return 0, err
	}
	return l.w.Write(p)
}

func (l *whileLoggedIn) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	if ended := l.check(); ended != nil {
		return 0, ended
	}
	return n, err
}

// isLong reports whether a request has no time limit: event streams, traces, exports and imports.
func isLong(r *http.Request) bool {
	if r.URL.Path == Base+tracePath {
		return true
	}
	rest, ok := strings.CutPrefix(r.URL.Path, Base+"/rooms/")
	if !ok {
		path := strings.Split(strings.TrimPrefix(r.URL.Path, Base+"/"), "/")
		isExport := len(path) == 3 && (path[0] == "users" || path[0] == "namespaces") && path[2] == "export"
		return isExport && r.Method == http.MethodGet
	}
	_, verb, _ := strings.Cut(rest, "/")
	return (verb == "events" || verb == "export") && r.Method == http.MethodGet || isImport(r)
}

// isImport reports whether the body of a request is processed while it arrives, not stored first.
func isImport(r *http.Request) bool {
	rest, ok := strings.CutPrefix(r.URL.Path, Base+"/rooms/")
	_, verb, _ := strings.Cut(rest, "/")
	return ok && verb == "import" && r.Method == http.MethodPost
}

// steady reads a long body with a new deadline for each part.
type steady struct {
	io.ReadCloser
	control *http.ResponseController
}

// Read reads the next part.
func (s *steady) Read(p []byte) (int, error) {
	_ = s.control.SetReadDeadline(clock.Deadline(importStep)) // on an error the server's deadline applies
	return s.ReadCloser.Read(p)
}
