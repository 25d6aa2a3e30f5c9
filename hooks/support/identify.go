package support

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"strings"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/problem"
)

// customerIDBytes is the size of the id of an identified visitor. Anonymous ids are shorter, so the two never collide.
const customerIDBytes = 15

// identify returns the visitor whom the site has named in a signed token. The id is the same on each device, and does not
// reveal the site's id of the customer. Its key belongs to the cluster, so that the site can replace its secret.
func (v *Visitors) identify(d *Desk, token string) (auth.Identity, error) {
	if len(d.Secrets) == 0 {
		return auth.Identity{}, problem.New(problem.Unsupported, "This desk cannot check identities; set its identity_secret_file, or send none.")
	}
	sub, name, err := auth.VerifyCustomer(d.Secrets, token)
	if err != nil {
		return auth.Identity{}, calls.ProblemFrom(err)
	}
	key := v.ClusterKey()
	if key == nil {
		return auth.Identity{}, problem.New(problem.NoQuorum, "The node is starting; try again in a moment.")
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("visitor\x00" + d.Namespace + "\x00" + sub))
	id := strings.ToLower(base32.StdEncoding.EncodeToString(mac.Sum(nil)[:customerIDBytes]))
	return auth.Identity{Namespace: d.Namespace, User: hooks.VisitorPrefix + id, Name: name, Visitor: true, Method: auth.MethodIdentified}, nil
}
