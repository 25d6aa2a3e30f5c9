package backup_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/madang-chat/madang/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestRestoreWithoutABucketPutsFilesOnTheDisk(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, bucket := newWorld(t), s3test.Start(t)
		a := adminOf(t, w.start("", bucket.Settings()...))
		var picture bytes.Buffer
		w.must(png.Encode(&picture, image.NewGray(image.Rect(0, 0, 40, 30))))
		file := a.attach("r", picture.String())
		a.Send(t, "PUT /users/admin/avatar", picture.String(), "Content-Type: image/png")
		avatar := regexp.MustCompile(`/avatars/[^ \]]+`).FindString(fmt.Sprint(a.Must(t, "GET /users/admin", nil)))
		w.settle()
		dir, err := w.restore(latest, "")
		w.must(err)
		restored := adminOf(t, testcluster.Start(t, testcluster.Options{Dir: dir}))
		for _, path := range []string{file, file + "/thumb", avatar} {
			status, want := a.Send(t, "GET "+path, "")
			if status != http.StatusOK {
				t.Fatalf("%s: %d %s", path, status, want)
			}
			restored.expectFile(path, string(want))
		}
		_, export := restored.Send(t, "GET /rooms/r/export", "")
		if !bytes.Contains(export, base64.StdEncoding.AppendEncode(nil, picture.Bytes()[:30])) {
			t.Errorf("the export lacks the picture: %s", export)
		}
		restored.Must(t, "DELETE /rooms/r", nil)
		sim.Eventually(t, "only the avatar is left", func() bool {
			copies, _ := filepath.Glob(dir + "/files/??/*")
			return len(copies) == 1
		})
		a.expectFile(file, picture.String())
	})
}
