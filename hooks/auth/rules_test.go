package auth

import "testing"

func TestMatchEmail(t *testing.T) {
	for address, want := range map[string]bool{
		"ann@kim.example": true, "Ann@KIM.example": true, "ann@mail.kim.example": false, "ann@notkim.example": false,
		"ann@kim.example@evil.example": false, "ann@evil.example@kim.example": false,
		"ann@\u212aim.example": false, "": false,
	} {
		for _, pattern := range []string{"*@kim.example", "ann@kim.example"} {
			if got := matchEmail(pattern, address); got != want {
				t.Errorf("%s matches %q: %v", pattern, address, got)
			}
		}
	}
}

func TestRefusingNamesTheRule(t *testing.T) {
	rules := Rules{"groups": {"staff", "guests"}, "hd": {"example.com"}}
	for want, claims := range map[string]ProviderClaims{
		"groups=staff, groups=guests": {"groups": []any{"alumni"}},
		"hd=example.com":              {"groups": []any{"guests"}},
		"":                            {"groups": "staff", "hd": "example.com"},
	} {
		if got := rules.Refusing(claims); got != want {
			t.Errorf("%q refuses %v, want %q", got, claims, want)
		}
		if got := (Rules{Everybody: {""}}).Refusing(claims); got != "" {
			t.Errorf("%q refuses %v", got, claims)
		}
	}
}
