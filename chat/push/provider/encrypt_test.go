package provider

import (
	"bytes"
	"crypto/ecdh"
	"strings"
	"testing"
)

// The subscription of RFC 8291, section 5.
const (
	exampleKey   = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
	exampleAuth  = "BTBZMqHH6r4Tts7J_aSIgg"
	exampleKeys  = `"keys":{"p256dh":"` + exampleKey + `","auth":"` + exampleAuth + `"}`
	exampleToken = `{"endpoint":"https://push.example.net/p?a=1&b",` + exampleKeys + `}`
)

func TestEncryptionGivesTheExampleOfRFC8291(t *testing.T) {
	s, err := parseSubscription(exampleToken)
	if err != nil {
		t.Fatal(err)
	}
	own, err := ecdh.P256().NewPrivateKey(fromBase64("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"))
	if err != nil {
		t.Fatal(err)
	}
	plain := []byte("When I grow up, I want to be a watermelon")
	want := fromBase64("DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_" +
		"yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN")
	got, err := s.encryptWith(own, fromBase64("DGv6ra1nlYgDCS1FRnbzlw"), plain)
	if err != nil || !bytes.Equal(got, want) || len(got) != len(plain)+encryptionOverhead {
		t.Errorf("got %x, %v\nwant %x", got, err, want)
	}
	first, _ := s.encrypt(plain)
	second, _ := s.encrypt(plain)
	if bytes.Equal(first[:saltBytes], second[:saltBytes]) || bytes.Equal(first[21:86], second[21:86]) {
		t.Error("two messages share their salt or key")
	}
}

func TestFormsOfOneSubscriptionBecomeEqual(t *testing.T) {
	padded := strings.NewReplacer("-", "+", "_", `\/`).Replace(exampleKey) + "="
	for name, token := range map[string]string{
		"normal":      exampleToken,
		"a browser":   `{"endpoint":"https://push.example.net/p?a=1&b","expirationTime":null,` + exampleKeys + `}`,
		"reordered":   "{\n" + exampleKeys + `, "endpoint" : "https:\/\/push.example.net\/p?a\u003d1\u0026b" }`,
		"UnifiedPush": `{"url":"https://push.example.net/p?a=1&b","pubKeySet":{"pubKey":"` + padded + `","auth":"` + exampleAuth + `=="},"temporary":false}`,
	} {
		if got, err := NormalSubscription(token); got != exampleToken || err != nil {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}

func TestInvalidSubscriptionIsExplained(t *testing.T) {
	change := func(old, now string) string { return strings.Replace(exampleToken, old, now, 1) }
	withLink := func(link string) string { return change(`"keys"`, `"link":"`+link+`","keys"`) }
	for token, want := range map[string]string{
		"https://push.example.net/p":                        "as JSON",
		"null":                                              "endpoint must",
		change("https:", "ftp:"):                            "endpoint must",
		change("https:", "http:"):                           "allow_private",
		change("//", "//user:word@"):                        "endpoint must",
		change("BCVx", "BCVy"):                              "p256dh must", // not on the curve
		change(exampleAuth, "c2hvcnQ"):                      "auth must",
		withLink("javascript:alert(1)"):                     "link must",
		withLink("/chat/#{room}"):                           "link must",
		withLink("https://a.example/{room}{room}"):          "link must",
		withLink("https://" + strings.Repeat("a", maxLink)): "link must",
	} {
		if err := new(webPush).Check(token); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "example") {
			t.Errorf("%s: %v, want %q", token, err, want)
		}
	}
}

func TestOriginHasNoDefaultPort(t *testing.T) {
	for raw, want := range map[string]string{
		"https://Push.Example.net:443/a": "https://push.example.net", "https://push.example.net:8443": "https://push.example.net:8443",
		"http://[::1]:80/": "http://[::1]",
	} {
		if got := originOf(webURL(raw)); got != want {
			t.Errorf("%s has the origin %s", raw, got)
		}
	}
}

func FuzzSubscription(f *testing.F) {
	f.Add(exampleToken)
	f.Add(`{"url":"http://a/","pubKeySet":{"pubKey":"` + exampleKey + `","auth":"` + exampleAuth + `"},"link":"https://a/#{room}"}`)
	f.Fuzz(func(t *testing.T, token string) {
		s, err := parseSubscription(token)
		if err != nil {
			return
		}
		normal, _ := NormalSubscription(token)
		again, err := parseSubscription(normal)
		if err != nil || again.endpoint != s.endpoint || again.link != s.link || !again.public.Equal(s.public) || !bytes.Equal(again.auth, s.auth) {
			t.Errorf("%q became %q: %v", token, normal, err)
		}
	})
}
