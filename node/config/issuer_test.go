package config

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestIssuersNeedTheirRules(t *testing.T) {
	const (
		keys = "auth.jwt.jwks_url=https://id.example/keys "
		sso  = "auth.oidc.issuer=https://id.example auth.oidc.client_id=chat auth.oidc.client_secret_file=s " +
			"listeners.web.pages=true "
		both = "auth.jwt.audience auth.jwt.roles_claim"
	)
	refusedKey := regexp.MustCompile(`(?m)^(?:\S+ )??(auth\.(?:jwt|oidc)\.\w+): `)
	for _, tt := range []struct{ set, want string }{
		{"auth.jwt.hmac_secret_file=s", ""},
		{"auth.jwt.hmac_secret_file=s auth.jwt.issuer=me", both},
		{"auth.jwt.public_key_file=k", both},
		{keys + "auth.jwt.issuer=https://securetoken.google.com/mine", both},
		{keys + "auth.jwt.required_claims=email_verified=true", both},
		{keys + "auth.jwt.audience=chat", "auth.jwt.roles_claim"},
		{keys + "auth.jwt.audience=chat auth.jwt.roles_claim=roles", ""},
		{keys + "auth.jwt.required_claims=azp=chat auth.jwt.roles_claim=none", ""},
		{sso + keys, both + " auth.oidc.required_claims"},
		{sso + "auth.oidc.required_claims=*", ""},
		{sso + "auth.oidc.required_claims=groups=chat", ""},
		{sso + "auth.oidc.required_claims=*,groups=chat", "auth.oidc.required_claims"},
		{sso + "auth.oidc.required_claims=* auth.oidc.admin_claims=*", "auth.oidc.admin_claims"},
	} {
		c, err := Load(Options{Set: strings.Fields(tt.set)})
		if err != nil {
			t.Fatal(err)
		}
		err = c.Validate()
		var got []string
		for _, match := range refusedKey.FindAllStringSubmatch(fmt.Sprint(err), -1) {
			got = append(got, match[1])
		}
		if strings.Join(got, " ") != tt.want || (err == nil) != (tt.want == "") {
			t.Errorf("%s: %v, want errors for %q", tt.set, err, tt.want)
		}
	}
	c, err := Load(Options{Dev: true, Set: strings.Fields(sso + keys)})
	if err != nil || c.Validate() != nil || !c.Auth.JWT.RefuseAnonymous {
		t.Errorf("with --dev: %+v, %v", c, err)
	}
}
