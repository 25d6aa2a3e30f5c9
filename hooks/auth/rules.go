package auth

import (
	"maps"
	"slices"
	"strings"
)

// Names of an OpenID provider's claims.
const (
	ClaimEmail         = "email"
	ClaimEmailVerified = "email_verified"
	ClaimTenant        = "tid" // of Microsoft Entra
)

// Everybody is the name of the rule that all users match.
const Everybody = "*"

// Rules has the accepted values of each claim, by its name. They are auth.oidc.required_claims or admin_claims.
type Rules map[string][]string

// Refusing returns the first rule that the claims do not match, as the configuration writes it, or "" for none.
func (r Rules) Refusing(claims ProviderClaims) string {
	for _, name := range r.Claims() {
		if !r.match(name, claims) {
			return name + "=" + strings.Join(r[name], ", "+name+"=")
		}
	}
	return ""
}

// MatchAny reports whether some claim has one of its values.
func (r Rules) MatchAny(claims ProviderClaims) bool {
	return slices.ContainsFunc(r.Claims(), func(name string) bool { return r.match(name, claims) })
}

// Claims returns the sorted names of the claims that the rules compare.
func (r Rules) Claims() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(name string) bool { return name == Everybody })
}

// LacksClaim reports whether a rule needs a claim that is absent.
func (r Rules) LacksClaim(claims ProviderClaims) bool {
	return slices.ContainsFunc(r.Claims(), func(name string) bool {
		return claims.Find(name) == nil || (name == ClaimEmail && claims.Find(ClaimEmailVerified) == nil)
	})
}

func (r Rules) match(name string, claims ProviderClaims) bool {
	return slices.ContainsFunc(r[name], func(want string) bool {
		if name == ClaimEmail {
			return claims.Has(ClaimEmailVerified, "true") && matchEmail(want, claims.Text(ClaimEmail))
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
