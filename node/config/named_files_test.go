package config

import (
	"maps"
	"testing"
)

func TestInputFilesIncludeLists(t *testing.T) {
	c := &Config{
		Webhooks: []Webhook{{SecretFile: "a"}, {CAFile: "b"}},
		Push:     Push{Providers: []PushProvider{{KeyFile: "c"}}},
		Support:  []Desk{{}, {IdentitySecretFile: "d"}},
	}
	c.Backup.CredentialsFile, c.Node.PidFile = "e", "written"
	want := map[string]string{
		"webhooks[0].secret_file": "a", "webhooks[1].ca_file": "b", "push.providers[0].key_file": "c",
		"support[1].identity_secret_file": "d", "backup.credentials_file": "e",
	}
	if got := c.InputFiles(); !maps.Equal(got, want) {
		t.Errorf("the files are %v, want %v", got, want)
	}
}
