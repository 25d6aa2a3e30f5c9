package cli

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// aboutTheCluster has the commands that call a node, and concern no single namespace.
var aboutTheCluster = []string{"alert", "backup", "cluster", "login", "logout", "namespace", "token"}

func TestEveryCommandOfANamespaceCanNameIt(t *testing.T) {
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		words := strings.Fields(cmd.CommandPath())
		callsNode := cmd.Flags().Lookup("server") != nil
		if callsNode && cmd.Flags().Lookup("namespace") == nil && !slices.Contains(aboutTheCluster, words[1]) {
			t.Errorf("%s has no --namespace; use registerInNamespace, or list it in aboutTheCluster", cmd.CommandPath())
		}
		for _, sub := range cmd.Commands() {
			check(sub)
		}
	}
	check(Program{}.newRootCommand())
}

func TestNamespaceFlagNamesTheTenant(t *testing.T) {
	var got []string
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = append(got, r.Header.Get("Madang-Namespace"))
		_, _ = w.Write([]byte(`{"token":"t"}`))
	}))
	defer node.Close()
	cmd := Program{}.newRootCommand()
	cmd.SetArgs([]string{"room", "del", "r", "--namespace=acme", "--server", node.URL, "--user=a", "--password-stdin"})
	cmd.SetIn(strings.NewReader("x\n"))
	cmd.SetOut(t.Output())
	if err := cmd.ExecuteContext(t.Context()); err != nil || !slices.Equal(got, []string{"", "acme"}) {
		t.Errorf("the login and the call name %q, %v", got, err)
	}
}

func TestRoomListPrintsEveryPage(t *testing.T) {
	pages := map[string]string{"": `{"rooms":[{"room":"a"}],"next":"0.a"}`, "0.a": `{"rooms":[{"room":"b"}]}`}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write([]byte(pages[r.URL.Query().Get("after")]))
	}))
	defer node.Close()
	cmd, out := Program{}.newRootCommand(), new(strings.Builder)
	cmd.SetArgs([]string{"room", "list", "--server", node.URL, "--token=t"})
	cmd.SetOut(out)
	err := cmd.ExecuteContext(t.Context())
	if err != nil || !slices.Equal(strings.Fields(out.String()), []string{"a", "b"}) {
		t.Errorf("%q, %v", out, err)
	}
}
