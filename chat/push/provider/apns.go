package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
)

const (
	apnsProduction = "https://api.push.apple.com"
	apnsSandbox    = "https://api.sandbox.push.apple.com"

	// apnsRenewal is the age at which a JWT is replaced. APNs wants a new one after 20 to 60 minutes.
	apnsRenewal = 40 * time.Minute
)

var (
	apnsPauses = pauses{unavailable: 15 * time.Minute}
	apnsDevice = regexp.MustCompile(`^(?:[0-9a-fA-F]{2})+$`)
)

// apnsAdvice has the reasons that Apple documents, with what an operator can do. Other reasons are not passed on.
var apnsAdvice = map[string]string{
	"BadDeviceToken":              "check sandbox; builds from Xcode need true, TestFlight and the App Store false",
	"DeviceTokenNotForTopic":      "topic must be the bundle id of the app that made the token",
	"BadTopic":                    "topic must be the app's bundle id",
	"TopicDisallowed":             "the key may not send to topic; enable push notifications for the app's id",
	"InvalidProviderToken":        "key_file, key_id and team_id must belong together, and the key must not be revoked",
	"ExpiredProviderToken":        "check the node's clock",
	"BadEnvironmentKeyIdInToken":  "the key is limited to the other environment; check sandbox",
	"BadEnvironmentKeyInToken":    "the key is limited to the other environment; check sandbox",
	"UnrelatedKeyIdInToken":       "the key is not valid for topic",
	"Unregistered":                "the app was removed from the device",
	"ExpiredToken":                "the device token has expired",
	"TooManyProviderTokenUpdates": "check the node's clock",

	"BadCollapseId": "", "BadExpirationDate": "", "BadMessageId": "", "BadPriority": "", "DuplicateHeaders": "", "IdleTimeout": "",
	"InvalidPushType": "", "MissingDeviceToken": "", "MissingTopic": "", "PayloadEmpty": "", "BadCertificate": "",
	"BadCertificateEnvironment": "", "Forbidden": "", "MissingProviderToken": "", "BadPath": "", "MethodNotAllowed": "",
	"PayloadTooLarge": "", "TooManyRequests": "", "InternalServerError": "", "ServiceUnavailable": "", "Shutdown": "",
}

// apns sends to one app through Apple's service.
type apns struct {
	name, topic string
	url, host   string
	key         *signingKey
	signer      signer
	signed      *signedTokens
	client      *outbound.Client
}

func openAPNs(app *App, client *outbound.Client, signed *signedTokens) (Provider, error) {
	p := &apns{name: app.Name, topic: app.Topic, signer: signer{keyID: app.KeyID, issuer: app.TeamID}, signed: signed, client: client}
	text, err := textfile.ReadPEM(app.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("key_file: %w", err)
	}
	if p.key, err = keyFromPEM(text); err != nil {
		return nil, fmt.Errorf("key_file: %s must be the .p8 file of an APNs key, with a private P-256 key; certificates (.p12) are not supported", app.KeyFile)
	}
	standard := apnsProduction
	if app.Sandbox {
		standard = apnsSandbox
	}
	p.url, p.host, err = app.address(standard)
	return p, err
}

func (p *apns) Name() string { return p.name }

func (p *apns) Host(string) string { return p.host }

func (p *apns) Check(token string) error {
	if !apnsDevice.MatchString(token) {
		return errors.New("it must be the bytes of the device token as hexadecimal digits, without spaces")
	}
	return nil
}

// apnsError is the body of a refusal.
type apnsError struct {
	Reason    string `json:"reason"`
	Timestamp int64  `json:"timestamp"` // with 410: when the token became invalid, in ms since the epoch
}

func (p *apns) Send(ctx context.Context, token string, setAt int64, n *Note) Answer {
	if err := p.Check(token); err != nil { // the token becomes a part of the path
		return Answer{Status: Suspend, Reason: "the token is invalid: " + err.Error()}
	}
	body := fit(n, largestRequest, 0, func(n *Note) any { return applePayload{APS: apsOf(n), Madang: new(n.payload())} })
	if body == nil {
		return tooLarge
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	for isRepeat := false; ; isRepeat = true {
		bearer, err := p.signed.get(p.key, p.signer, apnsRenewal, func(now time.Time) jwt.MapClaims {
			return jwt.MapClaims{"iss": p.signer.issuer, "iat": now.Unix()}
		})
		if err != nil {
			return Answer{Status: Failed, Reason: "cannot sign with key_file"}
		}
		header := http.Header{"Authorization": {"bearer " + bearer.text}, "Apns-Topic": {p.topic}}
		for name, value := range appleHeaders(n) {
			header.Set(name, value)
		}
		r, err := p.client.Post(ctx, p.url+"/3/device/"+token, header, body)
		if err != nil && !r.OK() {
			return answerToError(err)
		}
		var refusal apnsError
		_ = json.Unmarshal(r.Body, &refusal) // without a reason, the status decides
		if refusal.Reason != "ExpiredProviderToken" || isRepeat {
			return refusal.answer(&r, setAt)
		}
		p.signed.expire(p.key, p.signer, bearer)
	}
}

func (e apnsError) answer(r *outbound.Answer, setAt int64) Answer {
	advice, known := apnsAdvice[e.Reason]
	if !known {
		e.Reason = ""
	}
	a := answerToStatus(r, e.Reason, apnsPauses)
	switch {
	case r.Status == http.StatusGone && e.Timestamp > setAt:
		a.Status = Dead
	case r.Status == http.StatusGone:
		advice = "the token stays, because the device has set it again since it became invalid"
	case e.Reason == "BadDeviceToken", e.Reason == "DeviceTokenNotForTopic":
		a.Status = Suspend
	case e.Reason == "IdleTimeout":
		a.Status = Retry
	}
	return a.withAdvice(advice)
}

// applePayload is the body for APNs. In a request to FCM it has no Madang, because FCM adds its own data to it.
type applePayload struct {
	APS    aps      `json:"aps"`
	Madang *payload `json:"madang,omitempty"`
}

type aps struct {
	Alert             *appleAlert `json:"alert,omitempty"`
	Badge             int         `json:"badge"`
	Sound             string      `json:"sound,omitempty"`
	ThreadID          string      `json:"thread-id,omitempty"`
	MutableContent    int         `json:"mutable-content,omitempty"`
	ContentAvailable  int         `json:"content-available,omitempty"`
	InterruptionLevel string      `json:"interruption-level,omitempty"`
}

type appleAlert struct {
	Title string `json:"title,omitempty"`
	Body  string `json:"body,omitempty"`
}

func apsOf(n *Note) aps {
	if n.Clear {
		return aps{Badge: n.Badge, ContentAvailable: 1}
	}
	a := aps{Alert: &appleAlert{n.Title, n.Body}, Badge: n.Badge, Sound: "default", ThreadID: n.Tag(), MutableContent: 1}
	if n.IsEdit {
		a.Sound, a.InterruptionLevel = "", "passive"
	}
	return a
}

// appleHeaders returns the headers that depend on the note. A push that sets the badge has the type alert, also a clear.
// APNs must not store a clear: it keeps one push for an offline phone, so the clear would displace an alert.
func appleHeaders(n *Note) map[string]string {
	h := map[string]string{"apns-push-type": "alert", "apns-priority": "5", "apns-expiration": "0"}
	if n.Clear {
		return h
	}
	h["apns-priority"] = "10"
	if seconds := n.seconds(); seconds > 0 {
		h["apns-expiration"] = strconv.FormatInt(clock.Now().Unix()+seconds, 10)
	}
	if tag := n.Tag(); tag != "" {
		h["apns-collapse-id"] = tag
	}
	return h
}
