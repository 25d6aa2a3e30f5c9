package calls

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// webhookSentFile is a file in the event of a message.
type webhookSentFile struct {
	ID, Type, SHA256 string
	Size             int
}

func TestWebhookGetsFiles(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const content = "the bytes of a file"
		to := newReceiver(t)
		n := testcluster.Start(t, testcluster.Options{File: configure(t, "", to.URL, "")})
		fed(t, n)
		id, seq := chat.SendFile(t, n, chat.Login(t, n, "ann"), "club", content)
		sim.Eventually(t, "the message arrives", func() bool { return to.has("club", seq) })
		events := to.got()
		got := events[slices.IndexFunc(events, func(e event) bool { return e.Data.Seq == seq })].Data.Files
		want := webhookSentFile{
			ID: id, Type: "text/plain", SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content))), Size: len(content),
		}
		if !slices.Equal(got, []webhookSentFile{want}) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
