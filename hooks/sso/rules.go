package sso

import (
	"errors"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
)

const (
	claimEmail         = "email"
	claimEmailVerified = "email_verified"
	claimTenant        = "tid" // of Microsoft Entra

	googleIssuer = "https://accounts.google.com"
)

// Rules has the accepted values of each claim, by its name.
type Rules map[string][]string

// matchAll reports whether each claim has one of its values.
func (r Rules) matchAll(claims auth.ProviderClaims) bool {
	for name := range r {
		if !r.match(name, claims) {
			return false
		}
	}
	return true
}

// matchAny reports whether some claim has one of its values.
func (r Rules) matchAny(claims auth.ProviderClaims) bool {
	for name := range r {
		if r.match(name, claims) {
			return true
		}
	}
	return false
}

func (r Rules) match(name string, claims auth.ProviderClaims) bool {
	return slices.ContainsFunc(r[name], func(want string) bool {
		if name == claimEmail {
			return claims.Has(claimEmailVerified, "true") && matchEmail(want, claims.Text(claimEmail))
		}
		return claims.Has(name, want)
	})
}

// matchEmail compares an address with a pattern, which is an address or "*@" and a domain. It ignores the case of ASCII
// letters only, because Unicode folds other characters, such as the Kelvin sign, to them.
func matchEmail(pattern, address string) bool {
	if strings.HasPrefix(pattern, "*@") && strings.Count(address, "@") == 1 {
		pattern, address = pattern[1:], address[strings.Index(address, "@"):]
	}
	return len(pattern) == len(address) && strings.EqualFold(pattern, address)
}

// lacksClaim reports whether a rule needs a claim that is absent.
func (r Rules) lacksClaim(claims auth.ProviderClaims) bool {
	for name := range r {
		if claims.Find(name) == nil || (name == claimEmail && claims.Find(claimEmailVerified) == nil) {
			return true
		}
	}
	return false
}

// isMultiTenant reports whether the users of all Entra tenants can log in at an issuer.
func isMultiTenant(issuer string) bool {
	return slices.Contains([]string{"common", "organizations"}, strings.ToLower(auth.EntraTenant(issuer)))
}

// CheckRules refuses rules that would admit strangers, or that can never match. The error names the configuration key.
func CheckRules(issuer string, required, admins Rules) error {
	requires := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return required[name] != nil })
	}
	isPublic := auth.IsPublicIssuer(issuer) || issuer == "https://gitlab.com"
	switch {
	case auth.EntraTenant(issuer) != "" && (required[claimEmail] != nil || admins[claimEmail] != nil):
		return errors.New("auth.oidc: Microsoft Entra sends no email_verified, so a rule on email never matches; " +
			"use the claim oid, roles or groups")
	case isMultiTenant(issuer) && !requires(claimTenant):
		return errors.New("auth.oidc.required_claims: every Microsoft tenant can log in at this issuer, and can " +
			"choose its own roles and groups; add tid=TENANT_ID for each tenant that you admit")
	case issuer == googleIssuer && !requires("hd", claimEmail, "sub"):
		return errors.New("auth.oidc.required_claims: everybody with a Google account could log in; " +
			"add hd=YOUR_DOMAIN, or email=ADDRESS for each user")
	case isPublic && (len(required) == 0 || (len(required) == 1 && requires(claimEmailVerified))):
		return errors.New("auth.oidc.required_claims: anybody can get an account at this issuer; " +
			"require a claim that only your users have, such as email=*@example.com")
	}
	return nil
}
