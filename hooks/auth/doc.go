// Package auth authenticates connections and HTTP requests.
//
// Chain turns credentials into an Identity or a Refusal. It decides by user name and password, in this order:
//
//	username        password          answer
//	--------------  ----------------  -----------------------------------------------------------------
//	none            any               a guest with a random name (auth.guest: read), else refused
//	-               token             the subject of the token
//	alice, ns/alice token             the token, if its subject is that user
//	alice, ns/alice anything          the login hook, if it decides; else auth.trust; else a stored password
//
// A token is a JWT. Tokens that the broker issued itself (POST /auth/login, POST /auth/guest) have the broker's key id.
// They are checked only with their namespace's key, derived from a secret. All other tokens are checked with the
// keys of auth.jwt. Each key verifies exactly one algorithm, so a public key is never used as an HMAC secret.
//
// Three measures make guessing expensive: a memory-hard hash, a back-off per user and address, and a limit on
// concurrent hashes. The limit also protects the node from overload by logins. An unknown user costs the same time as a
// wrong password and gets the same error.
//
// Errors and log lines of this package never contain a password or a token.
package auth
