package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
)

const (
	fcmURL       = "https://fcm.googleapis.com"
	fcmErrorType = "type.googleapis.com/google.firebase.fcm.v1.FcmError"

	// androidChannel is the channel of all notifications. An app that has not created it gets them in its default channel.
	androidChannel = "messages"
)

var (
	fcmPauses = pauses{throttled: time.Minute, unavailable: 10 * time.Second}
	fcmDevice = regexp.MustCompile(`^[!#-\[\]-~]+$`) // printable ASCII without space, quote and backslash
)

// fcmAdvice has the error codes that Google documents, with what an operator can do. Other codes are not passed on.
var fcmAdvice = map[string]string{
	"UNREGISTERED":           "the app was removed from the device, or its token has expired",
	"SENDER_ID_MISMATCH":     "the token belongs to another Firebase project than key_file",
	"INVALID_ARGUMENT":       "the token is probably not a registration token of FCM",
	"THIRD_PARTY_AUTH_ERROR": "upload a valid APNs key to the Firebase project",
	"PERMISSION_DENIED":      "enable the Firebase Cloud Messaging API, and give the account of key_file its admin role",
	"UNAUTHENTICATED":        "FCM refused the access token; check key_file",
	"NOT_FOUND":              "check project_id in key_file",

	"QUOTA_EXCEEDED": "", "RESOURCE_EXHAUSTED": "", "UNAVAILABLE": "", "INTERNAL": "", "UNSPECIFIED_ERROR": "",
}

// fcm sends to the apps of one Firebase project, through the HTTP v1 API.
type fcm struct {
	name        string
	url, host   string
	appDisplays bool
	account     *googleAccount
	client      *outbound.Client
}

func openFCM(app *App, client *outbound.Client) (Provider, error) {
	account, err := readGoogleAccount(app, client)
	if err != nil {
		return nil, fmt.Errorf("key_file: %w", err)
	}
	base, host, err := app.address(fcmURL)
	if err != nil {
		return nil, err
	}
	return &fcm{
		name: app.Name, url: base + "/v1/projects/" + url.PathEscape(account.project) + "/messages:send", host: host,
		appDisplays: app.AppDisplays, account: account, client: client,
	}, nil
}

func (p *fcm) Name() string { return p.name }

func (p *fcm) Host(string) string { return p.host }

func (p *fcm) Check(token string) error {
	if !fcmDevice.MatchString(token) {
		return errors.New("it must be the registration token of FCM, without spaces or quotes")
	}
	return nil
}

func (p *fcm) Send(ctx context.Context, token string, _ int64, n *Note) Answer {
	body := fit(n, largestRequest, 0, func(n *Note) any { return p.form(token, n) })
	if body == nil {
		return tooLarge
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var refused *access
	for {
		granted := p.account.access(ctx, refused)
		if granted.bearer == "" {
			return granted.failure
		}
		r, err := p.client.Post(ctx, p.url, http.Header{"Authorization": {"Bearer " + granted.bearer}, "Content-Type": {"application/json"}}, body)
		if err != nil && !r.OK() {
			return answerToError(err)
		}
		code, isOwn := fcmCode(&r)
		if r.Status == http.StatusUnauthorized && code != "THIRD_PARTY_AUTH_ERROR" && refused == nil {
			refused = granted
			continue
		}
		a := answerToStatus(&r, code, fcmPauses)
		switch {
		case code == "UNREGISTERED" && isOwn: // a 404 alone can come from a wrong project or url
			a.Status = Dead
		case code == "SENDER_ID_MISMATCH", code == "INVALID_ARGUMENT":
			a.Status = Suspend
		}
		return a.withAdvice(fcmAdvice[code])
	}
}

// fcmCode returns the documented code of a refusal, or "". isOwn reports whether it is from the FcmError, and not the
// general status of Google's APIs.
func fcmCode(r *outbound.Answer) (code string, isOwn bool) {
	var body struct {
		Error struct {
			Status  string `json:"status"`
			Details []struct {
				Type      string `json:"@type"`
				ErrorCode string `json:"errorCode"`
			} `json:"details"`
		} `json:"error"`
	}
	if r.OK() || json.Unmarshal(r.Body, &body) != nil {
		return "", false
	}
	code = body.Error.Status
	for _, d := range body.Error.Details {
		if d.Type == fcmErrorType {
			code, isOwn = d.ErrorCode, true
		}
	}
	if _, known := fcmAdvice[code]; !known {
		return "", false
	}
	return code, isOwn
}

// fcmMessage has no collapse_key: FCM passes 20 collapsible messages, and then one in 3 minutes.
type fcmMessage struct {
	Token   string            `json:"token"` // also takes an installation id (firebase-android-sdk#8316)
	Data    map[string]string `json:"data"`
	Android struct {
		Priority     string               `json:"priority"`
		TTL          string               `json:"ttl"`
		Notification *androidNotification `json:"notification,omitempty"`
	} `json:"android"`
	APNs struct {
		Headers map[string]string `json:"headers"`
		Payload applePayload      `json:"payload"`
	} `json:"apns"`
}

type androidNotification struct {
	Title   string `json:"title,omitempty"`
	Body    string `json:"body,omitempty"`
	Tag     string `json:"tag,omitempty"`
	Channel string `json:"channel_id"`
}

func (p *fcm) form(token string, n *Note) any {
	m := fcmMessage{Token: token, Data: map[string]string{"madang": string(encode(n.payload()))}}
	m.Android.Priority, m.Android.TTL = "high", fmt.Sprintf("%ds", n.seconds())
	m.APNs.Headers, m.APNs.Payload.APS = appleHeaders(n), apsOf(n)
	switch {
	case n.Clear: // FCM demotes an app whose messages of high priority show nothing
		m.Android.Priority = "normal"
	case p.appDisplays: // the names that expo-notifications reads
		m.Data["title"], m.Data["message"], m.Data["badge"] = n.Title, n.Body, strconv.Itoa(n.Badge)
		m.Data["channelId"] = androidChannel
		if tag := n.Tag(); tag != "" {
			m.Data["tag"] = tag
		}
	default:
		m.Android.Notification = &androidNotification{Title: n.Title, Body: n.Body, Tag: n.Tag(), Channel: androidChannel}
	}
	return map[string]any{"message": m}
}
