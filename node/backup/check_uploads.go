package backup

import (
	"context"
	"errors"
	"io"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// keepCheckingUploads reads back the uploaded files in passes. A pass can take days, so the next leader continues it.
func (t *term) keepCheckingUploads(ctx context.Context) {
	for clock.Sleep(ctx, checkEvery) {
		if state := t.changeState(func(*command.BackupState) {}); t.Node.LogTime() >= state.FilesDue {
			t.report(ctx, &t.uploadCheckJob, t.checkUploads(ctx, state.FilesRead))
		}
	}
}

func (t *term) checkUploads(ctx context.Context, skip int64) error {
	var files, bytes int64
	err := t.Store.EachFile(func(f storage.File) error {
		files++
		bytes += f.Size + requestBytes
		if files <= skip {
			return ctx.Err()
		}
		if err := t.checkUpload(ctx, &f); err != nil {
			return err
		}
		t.changeState(func(s *command.BackupState) { s.FilesRead = files })
		return ctx.Err()
	})
	if err == nil {
		due := t.Node.LogTime() + passPause(bytes).Milliseconds()
		t.changeState(func(s *command.BackupState) { s.FilesRead, s.FilesDue = 0, due })
	}
	return err
}

// checkUpload queues a file again if its copy is damaged. It skips the files that need no copy yet, or no longer.
func (t *term) checkUpload(ctx context.Context, f *storage.File) error {
	isInUse := f.Seq > 0 || f.Avatar
	if _, isLive, err := t.Store.File(f.Key); err != nil || !isLive || !isInUse || t.age(f.At) < bytesTimeout {
		return err
	}
	if lag, _ := t.sweepJob.lag(); lag > 0 { // the sweep is still copying older files
		return nil
	}
	for _, p := range archive.Parts(f) {
		err := content{Size: p.Size, ID: p.SHA256}.download(ctx, t.Target, uploadID(p).name(), io.Discard)
		if errors.Is(err, ErrDamaged) {
			t.Logger.Warn("the leader copies a file to the continuous backup again", "file", p.Name(), "err", err)
			if !t.uploads.add(f.Key, 0) {
				return errQueueFull
			}
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}
