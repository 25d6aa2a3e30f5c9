package api

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// Members lets an admin see and change the cluster. Every node can do this for the whole cluster. Errors are of type
// *problem.Problem.
type Members interface {
	Cluster() ClusterStatus
	Series(ctx context.Context, since int64) ClusterSeries // points after a time in ms
	Servers(zone string) []Server                          // nodes that accept clients, the best first
	Add(ctx context.Context, node, address string) error
	Drain(ctx context.Context, node string, on bool) error
	Rebalance(ctx context.Context) error
	WriteBackup(ctx context.Context, w io.Writer, o BackupOptions) error // everything that this node has applied
	RecordBackup()
	BackupFiles(ctx context.Context, w io.Writer, files []command.FileKey) error
	Promote(ctx context.Context, node string) error
	Remove(ctx context.Context, node string, force bool) error
	Transfer(ctx context.Context, node string) error
	Upgrade(ctx context.Context) error
	RotateTokenSecret(ctx context.Context) error
	RetireTokenSecrets(ctx context.Context) error
}

// BackupOptions names the parts of a backup that the client takes over.
type BackupOptions struct {
	OmitsFiles          bool
	IsEncryptedByClient bool // the backup is plain, and follows a line with the public key of the node
}

type backupRequest struct {
	Files      string `header:"Madang-Files" enum:"omit" doc:"omit: only the store, without uploaded files"`
	Encryption string `header:"Madang-Encryption" enum:"client" doc:"client: a line with the public key, then plain data"`
}

type memberRequestBody struct {
	Node string `json:"node" doc:"the node's name" minLength:"1" maxLength:"255"`
}

type memberRequest struct{ Body memberRequestBody }

type addRequest struct {
	Body struct {
		Node    string `json:"node" doc:"the node's name" minLength:"1" maxLength:"255"`
		Address string `json:"address,omitempty" doc:"host:port of the node's cluster.bind, to invite it" maxLength:"300"`
	}
}

type removeRequest struct {
	Force bool `query:"force" doc:"remove a running voter although another voter lacks files"`
	Body  memberRequestBody
}

type drainRequest struct {
	Body struct {
		Node string `json:"node" doc:"the node's name" minLength:"1" maxLength:"255"`
		End  bool   `json:"end,omitempty" doc:"accept clients again"`
	}
}

// Server has the URLs of a node for clients. URLs of protocols that the node does not offer are absent.
type Server struct {
	Node  string  `json:"node"`
	Zone  string  `json:"zone,omitempty"`
	MQTT  string  `json:"mqtt,omitempty"`
	MQTTS string  `json:"mqtts,omitempty"`
	WS    string  `json:"ws,omitempty"`
	Load  float64 `json:"load" doc:"connections divided by limits.connections"`
}

type servers struct {
	Servers  []Server `json:"servers" doc:"the best one first"`
	Accounts Accounts `json:"accounts" doc:"available ways to log in"`
	Lineage  string   `json:"lineage,omitempty" doc:"id of the data; a restore or move keeps it, and a copy has its own"`
}

// Accounts says how people can come in, so that an app shows the right form.
type Accounts struct {
	Password string `json:"password" enum:"any,needed,none" doc:"any: a name is enough; none: users have tokens of another service"`
	Register string `json:"register" enum:"open,token,closed" doc:"who can register"`
	Guest    bool   `json:"guest" doc:"public rooms can be read without a login"`
	SSO      string `json:"sso,omitempty" enum:"offered,only" doc:"single sign-on of the pages; only: no password form"`

	MinPasswordLength int `json:"min_password_length,omitempty" doc:"minimum characters of a new password"`
}

type connectRequest struct {
	Zone string `query:"zone" doc:"nodes of this zone come first" maxLength:"128"`
}

type transferRequest struct {
	Body struct {
		Node string `json:"node,omitempty" doc:"the voter that becomes leader; if absent, the one with the newest log" maxLength:"255"`
	}
}

// registerCluster adds the calls with which admins of the default namespace manage nodes.
func (a *API) registerCluster(h huma.API) {
	m := a.cfg.Members
	if m == nil {
		return
	}
	tags := []string{"cluster"}
	huma.Register(h, huma.Operation{
		OperationID: "connect", Method: http.MethodGet, Path: "/connect", Tags: []string{"connect"},
		Summary: "List the nodes that accept clients, with their URLs, by zone and load", Errors: errorsOf(),
	}, func(_ context.Context, in *connectRequest) (*answer[servers], error) {
		out := servers{Servers: m.Servers(in.Zone), Accounts: a.cfg.Accounts}
		if a.cfg.LineageID != nil {
			out.Lineage = a.cfg.LineageID()
		}
		return &answer[servers]{out}, nil
	})
	huma.Register(h, huma.Operation{
		OperationID: "cluster.status", Method: http.MethodGet, Path: "/cluster", Tags: tags,
		Summary: "Get the nodes of the cluster", Security: byToken, Errors: errorsOf(http.StatusForbidden),
	}, func(ctx context.Context, _ *struct{}) (*answer[ClusterStatus], error) {
		if err := a.operator(ctx); err != nil {
			return nil, err
		}
		return &answer[ClusterStatus]{m.Cluster()}, nil
	})
	backup := huma.Operation{
		OperationID: "cluster.backup", Method: http.MethodGet, Path: "/cluster/backup", Tags: tags,
		Summary:  "Get a backup of everything that was acknowledged before, for `madang restore`",
		Security: byToken, Errors: errorsOf(http.StatusForbidden, http.StatusConflict),
		Responses: map[string]*huma.Response{"200": {
			Description: "the store and the uploaded files, encrypted if the node has backup.key_file",
			Content:     map[string]*huma.MediaType{backupType: {Schema: &huma.Schema{Type: "string", Format: "binary"}}},
		}},
	}
	huma.Register(h, backup, func(ctx context.Context, in *backupRequest) (*huma.StreamResponse, error) {
		if err := a.operator(ctx); err != nil {
			return nil, err
		}
		if err := a.await(ctx, "strong"); err != nil {
			return nil, fail(err)
		}
		if !a.backing.CompareAndSwap(false, true) {
			return nil, fail(problem.New(problem.Conflict, "Another backup is running; try again when it has ended."))
		}
		o := BackupOptions{OmitsFiles: in.Files != "", IsEncryptedByClient: in.Encryption != ""}
		return &huma.StreamResponse{Body: func(hc huma.Context) { a.backup(hc, o) }}, nil
	})
	a.registerBackupFiles(h)
	a.registerSeries(h)
	change := func(id, path, summary string) huma.Operation {
		return huma.Operation{
			OperationID: id, Method: http.MethodPost, Path: path, Tags: tags, Summary: summary, Security: byToken,
			MaxBodyBytes: maxSmallBody, Errors: bodyErrors(http.StatusForbidden, http.StatusNotFound, http.StatusConflict),
		}
	}
	huma.Register(h, change("cluster.add", "/cluster/add", "Allow a node to join; with an address also invite it"),
		func(ctx context.Context, in *addRequest) (*answer[ClusterStatus], error) {
			return a.change(ctx, func(ctx context.Context, node string) error { return m.Add(ctx, node, in.Body.Address) }, in.Body.Node)
		})
	huma.Register(h, change("cluster.drain", "/cluster/drain", "Move the clients of a node to other nodes and refuse new ones"),
		func(ctx context.Context, in *drainRequest) (*answer[ClusterStatus], error) {
			return a.change(ctx, func(ctx context.Context, node string) error { return m.Drain(ctx, node, !in.Body.End) }, in.Body.Node)
		})
	huma.Register(h, change("cluster.rebalance", "/cluster/rebalance", "Move clients slowly from fuller to emptier nodes"),
		func(ctx context.Context, _ *struct{}) (*answer[ClusterStatus], error) {
			return a.change(ctx, func(ctx context.Context, _ string) error { return m.Rebalance(ctx) }, "")
		})
	huma.Register(h, change("cluster.promote", "/cluster/promote", "Give a replica a vote"),
		func(ctx context.Context, in *memberRequest) (*answer[ClusterStatus], error) {
			return a.change(ctx, m.Promote, in.Body.Node)
		})
	huma.Register(h, change("cluster.remove", "/cluster/remove", "Remove a node from the cluster"),
		func(ctx context.Context, in *removeRequest) (*answer[ClusterStatus], error) {
			return a.change(ctx, func(ctx context.Context, node string) error { return m.Remove(ctx, node, in.Force) }, in.Body.Node)
		})
	huma.Register(h, change("cluster.transfer", "/cluster/transfer", "Transfer leadership"),
		func(ctx context.Context, in *transferRequest) (*answer[ClusterStatus], error) {
			return a.change(ctx, m.Transfer, in.Body.Node)
		})
	huma.Register(h, change("cluster.upgrade", "/cluster/upgrade", "Raise the cluster to the newest level; all nodes must run the new version"),
		func(ctx context.Context, _ *struct{}) (*answer[ClusterStatus], error) {
			return a.change(ctx, func(ctx context.Context, _ string) error { return m.Upgrade(ctx) }, "")
		})
	huma.Register(h, change("cluster.tokens.rotate", "/cluster/tokens/rotate", "Make a new secret for the broker's tokens; earlier tokens stay valid"),
		func(ctx context.Context, _ *struct{}) (*answer[ClusterStatus], error) {
			return a.change(ctx, func(ctx context.Context, _ string) error { return m.RotateTokenSecret(ctx) }, "")
		})
	huma.Register(h, change("cluster.tokens.retire", "/cluster/tokens/retire", "End the broker's tokens and links of all secrets but the newest"),
		func(ctx context.Context, _ *struct{}) (*answer[ClusterStatus], error) {
			return a.change(ctx, func(ctx context.Context, _ string) error { return m.RetireTokenSecrets(ctx) }, "")
		})
}

const (
	backupType = "application/octet-stream"
	backupPart = 1 << 20
	backupStep = 30 * time.Second // time for the client to read the next part, since the backup's files are kept open
)

// backup streams a backup. If it fails, the connection is cut, so that the client notices that the backup is
// incomplete.
func (a *API) backup(ctx huma.Context, o BackupOptions) {
	defer a.backing.Store(false)
	_, w := humago.Unwrap(ctx)
	w.Header().Set("Content-Type", backupType)
	out := bufio.NewWriterSize(&patient{w: w, control: http.NewResponseController(w), step: backupStep}, backupPart)
	err := a.cfg.Members.WriteBackup(context.WithoutCancel(ctx.Context()), out, o)
	if err = cmp.Or(err, out.Flush()); err != nil {
		_ = http.NewResponseController(w).Flush() // a backup that is only missing lost files is still of use
		a.log.Error("a backup was not finished", "err", err)
		panic(http.ErrAbortHandler)
	}
}

// patient writes a long answer with a new deadline for each part.
type patient struct {
	w       io.Writer
	control *http.ResponseController
	step    time.Duration
}

func (p *patient) Write(b []byte) (int, error) {
	_ = p.control.SetWriteDeadline(clock.Deadline(p.step)) // on an error the server's deadline applies
	return p.w.Write(b)
}

// operator refuses callers who are not admins of the default namespace, since nodes belong to no namespace.
func (a *API) operator(ctx context.Context) error {
	if id := identityOf(ctx); !id.Admin || id.Namespace != a.cfg.DefaultNamespace {
		return fail(problem.New(problem.Forbidden, "Only admins of the default namespace may view and change the cluster."))
	}
	return nil
}

// change makes a change for an admin and returns the new state of the cluster.
func (a *API) change(ctx context.Context, f func(context.Context, string) error, node string) (*answer[ClusterStatus], error) {
	visitOf(ctx).Body, _ = json.Marshal(map[string]string{"node": node}) // strings: never fails
	if err := a.operator(ctx); err != nil {
		return nil, err
	}
	if err := f(ctx, node); err != nil {
		return nil, fail(err)
	}
	return &answer[ClusterStatus]{a.cfg.Members.Cluster()}, nil
}
