package calls

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestSubscriptionsOutliveANewVAPIDKey(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, mock := newWorld(t)
		w.node = testcluster.Start(t, testcluster.Options{Set: mock.Set()})
		w.room("r", "bob")
		keys, last := "", ""
		for range 2 { // first the cluster's key is the old one, then that of the file
			var info struct {
				Key string `json:"vapid_key"`
			}
			if err := json.Unmarshal([]byte(w.call("bob", "GET /me/push", "")), &info); err != nil || info.Key == last {
				t.Fatalf("no new key: %v", err)
			}
			last = info.Key
			mock.RestrictTo(last)
			keys = base64.RawURLEncoding.EncodeToString(provider.NewSecret()) + "\n" + keys
			w.node.ReloadWith(writePushFile(t, fmt.Sprintf("push: {vapid_key_file: %q}\n", writePushFile(t, keys))))
			w.say("r", "hello")
			w.expect(time.Minute, "bob: ann: hello")
		}
	})
}
