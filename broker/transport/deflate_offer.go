package transport

import (
	"net/http"
	"slices"
	"strings"
)

// Compression selects the WebSocket clients whose offer of permessage-deflate (RFC 7692) is accepted.
type Compression string

// Values of Compression. The zero value works like CompressAuto.
const (
	CompressAuto Compression = "auto" // all clients except Apple's, which have broken with it in several releases
	CompressAll  Compression = "all"
	CompressOff  Compression = "off"
)

const fullServerWindow = "server_max_window_bits=15"

// acceptedParams are the parameters that an offer may contain. The others would limit the window of a Stream, which
// all its readers share.
var acceptedParams = []string{
	fullServerWindow, "client_no_context_takeover", "client_max_window_bits",
	"client_max_window_bits=8", "client_max_window_bits=9", "client_max_window_bits=10", "client_max_window_bits=11",
	"client_max_window_bits=12", "client_max_window_bits=13", "client_max_window_bits=14", "client_max_window_bits=15",
}

var withoutSpaceAndQuotes = strings.NewReplacer(" ", "", "\t", "", `"`, "")

// agree returns the Sec-WebSocket-Extensions of the response to a handshake, or "" to decline all offers. A client must
// compress each message separately, so that an idle connection needs no inflater.
func (c Compression) agree(r *http.Request) string {
	if c == CompressOff || (c != CompressAll && isApple(r.UserAgent())) {
		return ""
	}
	offers := withoutSpaceAndQuotes.Replace(strings.Join(r.Header.Values("Sec-WebSocket-Extensions"), ","))
	for offer := range strings.SplitSeq(offers, ",") {
		words := strings.Split(offer, ";")
		if words[0] != "permessage-deflate" || !canAccept(words[1:]) {
			continue
		}
		const response = "permessage-deflate; client_no_context_takeover"
		if slices.Contains(words, fullServerWindow) {
			return response + "; " + fullServerWindow
		}
		return response
	}
	return ""
}

// canAccept reports whether all parameters are among acceptedParams, and none is repeated.
func canAccept(params []string) bool {
	var names []string
	for _, param := range params {
		name, _, _ := strings.Cut(param, "=")
		if !slices.Contains(acceptedParams, param) || slices.Contains(names, name) {
			return false
		}
		names = append(names, name)
	}
	return true
}

// isApple reports whether a client uses Apple's WebSocket: an app, Safari, or any browser on iOS.
func isApple(userAgent string) bool {
	isWebKit := strings.Contains(userAgent, "AppleWebKit") && !strings.Contains(userAgent, "Chrome/")
	return isWebKit || strings.Contains(userAgent, "CFNetwork")
}
