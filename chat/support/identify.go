package support

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// customerIDBytes is the size of the id of an identified visitor. Anonymous ids are shorter, so the two never collide.
const customerIDBytes = 15

// customerLength limits the characters of the site's id of a customer that operators see. OpenID Connect allows as many.
const customerLength = 255

// identify returns the visitor whom the site has named in a signed token. The id is the same on each device, and does not
// reveal the site's id of the customer. Its key belongs to the cluster, so that the site can replace its secret.
// The name of a deleted user stays taken, so a customer who returns after a deletion gets the next id of their series.
func (v *Visitors) identify(ctx context.Context, d *Desk, token string) (auth.Identity, error) {
	if len(d.Secrets) == 0 {
		return auth.Identity{}, problem.New(problem.Unsupported, "This desk cannot check identities; set its identity_secret_file, or send none.")
	}
	sub, name, err := auth.VerifyCustomer(d.Secrets, token)
	if err != nil {
		return auth.Identity{}, rpc.ProblemFrom(err)
	}
	key := v.ClusterKey(d.Namespace)
	if key == nil {
		return auth.Identity{}, problem.New(problem.NoQuorum, "The node is starting; try again in a moment.")
	}
	if err := v.Barrier(ctx); err != nil { // this node may not show a recent erasure or ban yet
		return auth.Identity{}, err
	}
	for seed := "visitor\x00" + d.Namespace + "\x00" + sub; ; {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(seed))
		user := access.VisitorPrefix + strings.ToLower(base32.StdEncoding.EncodeToString(mac.Sum(nil)[:customerIDBytes]))
		stored, err := v.Store.User(d.Namespace, user)
		if err != nil {
			return auth.Identity{}, v.Calls.StoreError(err)
		}
		if stored == nil || stored.Deleted == "" {
			return auth.Identity{
				Namespace: d.Namespace, User: user, Name: name, Customer: text.First(sub, customerLength), Visitor: true, Method: auth.MethodIdentified,
			}, nil
		}
		seed = "after\x00" + user
	}
}

// emailAttribute returns the attribute for the claim email of a verified identity, or nil without that claim. For a
// claim that is no usable address, the attribute has no value, which removes an earlier address.
func emailAttribute(identity string) *command.Attribute {
	parts := strings.Split(identity, ".")
	if len(parts) != 3 {
		return nil
	}
	payload, _ := base64.RawURLEncoding.DecodeString(parts[1]) // VerifyCustomer has read it
	var claims map[string]any
	readFields(payload, &claims)
	email, hasClaim := claims["email"].(string)
	if !hasClaim {
		return nil
	}
	attribute := &command.Attribute{Name: attributeCustomerEmail}
	if isAddress(email) {
		attribute.Value = jsonOf(email)
	}
	return attribute
}

// updateEmail stores a customer's address in their conversation if it has changed.
func (v *Visitors) updateEmail(ctx context.Context, k storage.RoomKey, email *command.Attribute) error {
	if email == nil {
		return nil
	}
	room, err := v.Store.Room(k)
	if err != nil {
		return v.Calls.StoreError(err)
	}
	change := []command.Attribute{*email}
	if room == nil || attributeOf(room, email.Name) == textOf(change, email.Name) {
		return nil
	}
	_, err = v.Calls.Write(ctx, &command.RoomSet{Room: k, By: supportActor, Attributes: change})
	return err
}
