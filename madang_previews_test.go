//go:build real

package madang_test

import (
	"image"
	"image/png"
	"strings"
	"testing"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// This test program knows nothing of the child process that decodes the picture.
func TestStartMakesPreviews(t *testing.T) {
	t.Parallel()
	n, err := madang.Start(t.Context(), configOf(t))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Stop()
	var picture strings.Builder
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))); err != nil {
		t.Fatal(err)
	}
	ann := webtest.Login(t, n.Addr("web"), "ann", "x")
	sim.Eventually(t, "the node accepts uploads", func() bool { return ann.Must(t, "GET /me/files", nil)["enabled"] == true })
	_, answer := ann.Send(t, "POST /rooms/lobby/files?name=a.png", picture.String(), "Content-Type: image/png")
	if !strings.Contains(string(answer), `"width":3`) || !strings.Contains(string(answer), `"thumb":true`) {
		t.Errorf("the upload answers %s", answer)
	}
}
