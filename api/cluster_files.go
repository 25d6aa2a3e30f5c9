package api

import (
	"bufio"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/storage/command"
)

const tarType = "application/x-tar"

// BackupFile names a file of any namespace.
type BackupFile struct {
	Namespace string `json:"namespace" doc:"namespace of the room"`
	Room      string `json:"room" doc:"id of the room, or inbox~{user} for the avatar of a user"`
	ID        string `json:"id" doc:"id of the file"`
}

type backupFilesRequest struct {
	Body struct {
		Files []BackupFile `json:"files" doc:"the files that the directory of the backup lacks" maxItems:"100"`

		Complete bool `json:"complete,omitempty" doc:"the backup is stored and checked; it counts for alerts.backup_age"`
	}
}

func (a *API) registerBackupFiles(h huma.API) {
	huma.Register(h, huma.Operation{
		OperationID: "cluster.backup_files", Method: http.MethodPost, Path: "/cluster/backup/files", Tags: []string{"cluster"},
		Summary: "Get the bytes of files, for `madang backup`", Security: byToken,
		MaxBodyBytes: maxSmallBody, Errors: bodyErrors(http.StatusForbidden),
		Responses: map[string]*huma.Response{"200": {
			Description: "the files and their thumbnails, under their names in files.dir",
			Content:     map[string]*huma.MediaType{tarType: {Schema: &huma.Schema{Type: "string", Format: "binary"}}},
		}},
	}, func(ctx context.Context, in *backupFilesRequest) (*huma.StreamResponse, error) {
		if err := a.operator(ctx); err != nil {
			return nil, err
		}
		// Behind a load balancer, the backup may be from another node. A record that this node lacks must mean a deletion.
		if err := a.await(ctx, "strong"); err != nil {
			return nil, fail(err)
		}
		if in.Body.Complete {
			a.cfg.Members.RecordBackup()
		}
		keys := make([]command.FileKey, len(in.Body.Files))
		for i, f := range in.Body.Files {
			keys[i] = command.FileKey{Room: command.RoomKey{NS: f.Namespace, Room: f.Room}, ID: f.ID}
		}
		return &huma.StreamResponse{Body: func(hc huma.Context) { a.backupFiles(hc, keys) }}, nil
	})
}

// backupFiles streams files without the time limit of a request. If it fails, the connection is cut, as for a backup.
func (a *API) backupFiles(hc huma.Context, keys []command.FileKey) {
	_, w := humago.Unwrap(hc)
	w.Header().Set("Content-Type", tarType)
	out := bufio.NewWriterSize(&patient{w: w, control: http.NewResponseController(w), step: backupStep}, exportPart)
	if err := a.cfg.Members.BackupFiles(context.WithoutCancel(hc.Context()), out, keys); err != nil || out.Flush() != nil {
		a.log.Error("the files of a backup were not sent", "err", err)
		panic(http.ErrAbortHandler)
	}
}
