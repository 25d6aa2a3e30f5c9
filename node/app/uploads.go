package app

import (
	"context"
	"net/http"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/files"
)

// openUploads builds the calls of files.
func (a *App) openUploads() {
	a.uploads = files.New(files.Config{
		Enabled: a.cfg.Files.Enabled, Node: a.nodeName(), Base: api.Base, Limits: a.limits,
		Calls: a.calls, Store: a.store, Blobs: a.blobs, Pictures: a.pictures, Decoders: a.decoders,
		Signer: a.auth, Barrier: a.awaitLog, Logger: a.log,
	})
	a.blobs.Handle(files.PartsPath, http.HandlerFunc(a.uploads.ServeParts))
	a.onStop("uploads", func(context.Context) error { a.uploads.Close(); return nil })
}
