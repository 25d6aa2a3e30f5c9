package config

import (
	"slices"
	"strings"
)

// authIssuer checks that the settings of an outside issuer say which of its tokens and roles are meant for this node.
func (v *validator) authIssuer() {
	j := &v.c.Auth.JWT
	if v.c.Dev || !j.Configured() || !j.hasExternalIssuer() {
		return
	}
	if j.Audience == "" && !slices.ContainsFunc(j.RequiredClaims, namesApp) {
		v.fail("auth.jwt.audience", "is required, because the issuer's tokens for other apps would log in here too; "+
			"under auth.jwt, add `audience: VALUE` with the claim aud of your tokens, or `required_claims: [azp=CLIENT_ID]`")
	}
	if _, isSet := v.c.sources["auth.jwt.roles_claim"]; !isSet {
		v.fail("auth.jwt.roles_claim", "is required, because the issuer's role admin may be meant for another app; "+
			"under auth.jwt, add `roles_claim: none`, or `roles_claim: roles` if that claim names the admins of this chat")
	}
}

// namesApp reports whether a rule NAME=VALUE is about a claim in which issuers name the app of a token.
func namesApp(rule string) bool {
	name, _, _ := strings.Cut(rule, "=")
	return slices.Contains([]string{"aud", "azp", "appid", "client_id"}, strings.TrimSpace(name))
}
