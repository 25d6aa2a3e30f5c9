package plain

import (
	"errors"
	"testing"

	"github.com/madang-chat/madang/internal/test/golden"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// A stored session keeps its plain filters although its connection began at level 1.
func TestPlainSessionAcrossUpgrade(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var old struct{ Folder []golden.File }
		dir := t.TempDir()
		err := golden.Read("../golden/testdata/5798eb3/data.gob.gz", &old)
		if err := errors.Join(err, golden.Unpack(dir, old.Folder)); err != nil {
			t.Fatal(err)
		}
		n := testcluster.Start(t, testcluster.Options{Dir: dir, Set: []string{"node.name=n1"}})
		o, pk := options{Flavour: v5, User: "meter", ClientID: "c", Keep: true}, message("t", "kept", 1)
		c := dial(t, n, o)
		c.refused(pk, "madang cluster upgrade")
		sim.Eventually(t, "the level has risen", func() bool { return n.Upgrade(t.Context()) == nil && n.Store().Level() > 1 })
		c.on("t", 1).Disconnect()
		dial(t, n, options{}).send(pk)
		dial(t, n, o).expect(pk)
	})
}
