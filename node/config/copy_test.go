package config

import (
	"slices"
	"testing"
)

func TestCopyTakesNoAddressOfProduction(t *testing.T) {
	const own, free = "127.0.0.1:9080", AnyLoopbackPort
	for _, tt := range []struct {
		name, web string
		set, want []string // want: mqtt, mqtts, web, ops, the advertised address, the redirect and the pid file
	}{
		{"a drill", ":443", nil, []string{free, "", own, free, "", "", ""}},
		{"production has the port of a drill", ":9080", nil, []string{free, "", free, free, "", "", ""}},
		{
			"staging", ":443",
			[]string{"listeners.web.bind=:444", "listeners.web.advertise=own:1", "node.pid_file=own"},
			[]string{free, "", ":444", free, "own:1", "", "own"},
		},
	} {
		c, err := Load(Options{Set: tt.set, Env: []string{
			"MADANG_LISTENERS__WEB__BIND=" + tt.web, "MADANG_ACME__DOMAIN=chat.example.com", "MADANG_NODE__PID_FILE=pid",
			"MADANG_AUTH__OIDC__REDIRECT_URL=https://chat.example.com/callback",
		}})
		if err != nil {
			t.Fatal(err)
		}
		c = c.ForCopy().ForCopy()
		l := &c.Listeners
		got := []string{
			l.MQTT.Bind, l.MQTTS.Bind, l.Web.Bind, l.Ops.Bind, l.Advertise.Web, c.Auth.OIDC.RedirectURL, c.Node.PidFile,
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
