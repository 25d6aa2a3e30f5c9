package sso

import (
	"errors"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
)

const googleIssuer = "https://accounts.google.com"

// Rules has the accepted values of each claim, by its name.
type Rules = auth.Rules

// isPublic reports whether anybody can get an account at an issuer.
func isPublic(issuer string) bool {
	const personalAccounts = "9188040d-6c67-4c5b-b112-36a304b66dad" // Microsoft's tenant for all private users
	host, _, _ := strings.Cut(strings.TrimPrefix(issuer, "https://"), "/")
	return auth.EntraTenant(issuer) == personalAccounts || slices.Contains([]string{
		"accounts.google.com", "appleid.apple.com", "www.facebook.com", "kauth.kakao.com", "access.line.me", "gitlab.com",
	}, host)
}

// CheckRules refuses rules that would admit strangers, or that can never match. The error names the configuration key.
func CheckRules(issuer string, required, admins Rules) error {
	requires := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return required[name] != nil })
	}
	switch {
	case auth.EntraTenant(issuer) != "" && (required[auth.ClaimEmail] != nil || admins[auth.ClaimEmail] != nil):
		return errors.New("auth.oidc: Microsoft Entra sends no email_verified, so a rule on email never matches; " +
			"use the claim oid, roles or groups")
	case auth.IsMultiTenant(issuer) && !requires(auth.ClaimTenant):
		return errors.New("auth.oidc.required_claims: every Microsoft tenant can log in at this issuer, and can " +
			"choose its own roles and groups; add tid=TENANT_ID for each tenant that you admit")
	case requires(auth.Everybody):
	case issuer == googleIssuer && !requires("hd", auth.ClaimEmail, "sub"):
		return errors.New("auth.oidc.required_claims: everybody with a Google account could log in; " +
			"add hd=YOUR_DOMAIN, or email=ADDRESS for each user")
	case isPublic(issuer) && (len(required) == 0 || (len(required) == 1 && requires(auth.ClaimEmailVerified))):
		return errors.New("auth.oidc.required_claims: anybody can get an account at this issuer; " +
			"require a claim that only your users have, such as email=*@example.com")
	}
	return nil
}
