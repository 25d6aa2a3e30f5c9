package sso

import (
	"fmt"
	"strings"
	"testing"
)

func TestOpenIssuersNeedALimit(t *testing.T) {
	const entra = "https://login.microsoftonline.com/"
	for _, c := range []struct {
		issuer           string
		required, admins Rules
		want             string // in the error
	}{
		{issuer: "https://id.example.com/realms/team"},
		{issuer: "https://example.okta.com"},
		{issuer: googleIssuer, want: "hd="},
		{issuer: googleIssuer, required: Rules{"email_verified": {"true"}}, want: "hd="},
		{issuer: googleIssuer, required: Rules{"hd": {"example.com"}}},
		{issuer: googleIssuer, required: Rules{"email": {"ann@example.com"}}},
		{issuer: entra + "72f988bf-86f1-41af-91ab-2d7cd011db47/v2.0"},
		{issuer: entra + "72f988bf/v2.0", admins: Rules{"email": {"ann@example.com"}}, want: "email_verified"},
		{issuer: entra + "common/v2.0", want: "tid="},
		{issuer: entra + "organizations/v2.0", required: Rules{"roles": {"chat"}}, want: "tid="},
		{issuer: entra + "organizations/v2.0", required: Rules{"tid": {"72f988bf"}}},
		{issuer: entra + "9188040d-6c67-4c5b-b112-36a304b66dad/v2.0", want: "anybody"},
		{issuer: entra + "common/v2.0", required: Rules{"*": {""}}, want: "tid="},
		{issuer: googleIssuer, required: Rules{"*": {""}}},
		{issuer: "https://gitlab.com", want: "anybody"},
		{issuer: "https://kauth.kakao.com", required: Rules{"email_verified": {"true"}}, want: "anybody"},
	} {
		err := CheckRules(c.issuer, c.required, c.admins)
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s with %v: %v, want %q", c.issuer, c.required, err, c.want)
		}
	}
}
