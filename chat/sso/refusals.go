package sso

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/oauth2"
)

// oauthCode matches the error codes of OAuth. Gateways put phrases such as "Not Found" into the same field.
var oauthCode = regexp.MustCompile(`^[a-z_]+$`)

// oauthError returns the HTTP status and the error code of the token endpoint, or 0 and "" for other errors.
func oauthError(err error) (status int, code string) {
	refusal, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return 0, ""
	}
	return refusal.Response.StatusCode, refusal.ErrorCode
}

// blamesClient reports whether the provider has refused the node's client instead of a code or token. RFC 6749 reserves
// the status 401 for that, and Auth0 sends it with access_denied.
func blamesClient(err error) bool {
	status, code := oauthError(err)
	return strings.Contains(code, "client") || (status == http.StatusUnauthorized && code != "invalid_grant")
}

// revokesLogin reports whether the provider has permanently refused a refresh token. Providers differ in the error
// code: Keycloak sends invalid_grant, and Dex and Zitadel send invalid_request.
func revokesLogin(err error) bool {
	status, code := oauthError(err)
	isNotAboutUser := blamesClient(err) || status == http.StatusTooManyRequests || slices.Contains([]string{
		"unsupported_grant_type", "slow_down", "too_many_requests", "temporarily_unavailable", "server_error",
	}, code)
	return status/100 == 4 && oauthCode.MatchString(code) && !isNotAboutUser
}

// isStaleCode reports whether the provider has refused the code of a login for a reason that a new login can remove.
// Entra has two more errors for that, which its Conditional Access causes.
func isStaleCode(err error) bool {
	_, code := oauthError(err)
	return slices.Contains([]string{"invalid_grant", "interaction_required", "consent_required"}, code)
}
