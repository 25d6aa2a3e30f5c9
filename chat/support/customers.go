package support

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file links customers and conversations. A customer has the conversation of their own user, and those that they have
// adopted: these began anonymously, in the browser in which the customer then logged in.

// Attributes of a customer's conversation. Only the desk and admins can set attributes of its rooms.
const (
	attributeCustomer      = "customer"       // the id that the site has signed
	attributeCustomerEmail = "customer_email" // the address that the site has signed
	attributeCustomerUser  = "customer_user"  // the customer's own user
	attributeIdentifiedAt  = "identified_at"  // log time of the adoption; earlier messages were anonymous
)

const (
	adoptWithin = time.Hour // after its last message; an older conversation may be that of another person at the same computer
	maxAdopted  = 16        // the customer's user has an attribute for each, with the name of the room
)

func attributeOf(r *storage.Room, name string) string { return textOf(r.Attributes, name) }

func textOf(attributes []command.Attribute, name string) (value string) {
	if i := slices.IndexFunc(attributes, func(a command.Attribute) bool { return a.Name == name }); i >= 0 {
		readFields(attributes[i].Value, &value)
	}
	return value
}

// customerAttributes returns the attributes that name a customer in their conversation, and none for an anonymous visitor.
func customerAttributes(customer auth.Identity) []command.Attribute {
	if customer.Customer == "" {
		return nil
	}
	return []command.Attribute{
		{Name: attributeCustomer, Value: jsonOf(customer.Customer)}, {Name: attributeCustomerUser, Value: jsonOf(customer.User)},
	}
}

// candidate is a conversation that a customer may continue.
type candidate struct {
	user     string        // its visitor
	room     *storage.Room // nil = it is missing, or its visitor is deleted
	said     int64         // log time of its newest message; 0 = none
	isUnread bool
	isBanned bool // or disabled
}

func (v *Visitors) readCandidate(ns, user string) (c candidate, err error) {
	c.user = user
	u, err := v.Store.User(ns, user)
	if err != nil || u != nil && u.Deleted != "" {
		return c, err
	}
	c.isBanned = u != nil && u.Disabled
	k := storage.RoomKey{NS: ns, Room: access.ConversationOf(user)}
	if c.room, err = v.Store.Room(k); err != nil || c.room == nil {
		return c, err
	}
	if !isEmpty(c.room) {
		c.said = c.room.Head.SaidTS
	}
	m, memberErr := v.Store.Member(k, user)
	_, unread, unreadErr := v.Store.Unread(k, user)
	c.isUnread, c.isBanned = unread > 0, c.isBanned || m.Banned > v.Store.Now()
	return c, errors.Join(memberErr, unreadErr)
}

// compareCandidates orders conversations by rising precedence. A ban in one of them holds for the customer.
func compareCandidates(a, b candidate) int {
	rank := func(c candidate) int {
		switch {
		case c.isBanned:
			return 2
		case c.isUnread:
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.said, b.said))
}

// readCandidates returns the conversations of a customer by falling precedence, and the customer's links to those that are gone.
func (v *Visitors) readCandidates(customer auth.Identity) (all []candidate, stale []string, err error) {
	own, err := v.readCandidate(customer.Namespace, customer.User)
	if err != nil {
		return nil, nil, err
	}
	all = append(all, own)
	u, err := v.Store.User(customer.Namespace, customer.User)
	if err != nil || u == nil {
		return all, nil, err
	}
	for _, link := range u.Attributes {
		user := command.AnonymousVisitorOf(link.Name)
		if user == "" {
			continue
		}
		switch c, err := v.readCandidate(customer.Namespace, user); {
		case err != nil:
			return nil, nil, err
		case c.room != nil && attributeOf(c.room, attributeCustomerUser) == customer.User:
			all = append(all, c)
		default:
			stale = append(stale, link.Name)
		}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return compareCandidates(b, a) })
	return all, stale, nil
}

// continueAs returns a customer as the visitor of the conversation that they continue. That is the one of an anonymous caller
// if they can adopt it, or else the one with an unread answer or with the newest message.
func (v *Visitors) continueAs(ctx context.Context, customer, caller auth.Identity) (auth.Identity, error) {
	all, stale, err := v.readCandidates(customer)
	if err != nil {
		return customer, v.Calls.StoreError(err)
	}
	next := all[0]
	isOwnLogin := caller.Method == auth.MethodVisitor && !access.IsMailedLogin(caller)
	if isOwnLogin && caller.Namespace == customer.Namespace && !next.isBanned {
		c, err := v.findAdoptable(customer, caller)
		if err != nil {
			return customer, v.Calls.StoreError(err)
		}
		if c.room != nil {
			for _, old := range all[min(len(all), maxAdopted):] {
				stale = append(stale, access.ConversationOf(old.user))
			}
			if err := v.adopt(ctx, customer, caller, c.room, stale); err != nil {
				return customer, err
			}
			next = c
		}
	}
	if next.user == customer.User && next.room != nil && attributeOf(next.room, attributeCustomer) == "" { // an older release has created it
		_, err = v.Calls.Write(ctx, &command.RoomSet{Room: next.room.Key, By: supportActor, Attributes: customerAttributes(customer)})
	}
	customer.User = next.user
	return customer, err
}

// findAdoptable returns the conversation of an anonymous visitor if it is still going on, and belongs to no other customer.
func (v *Visitors) findAdoptable(customer, visitor auth.Identity) (candidate, error) {
	c, err := v.readCandidate(visitor.Namespace, visitor.User)
	if err != nil || c.room == nil || c.isBanned || cmp.Or(attributeOf(c.room, attributeCustomerUser), customer.User) != customer.User {
		return candidate{}, err
	}
	_, ticketVer, err := stateData(v.Store, deskRoomOf(visitor.Namespace), ticketPrefix+strings.TrimPrefix(c.user, access.VisitorPrefix))
	if ticketVer == 0 && !c.isUnread && max(c.said, c.room.Made)+adoptWithin.Milliseconds() <= v.Store.Now() {
		return candidate{}, err
	}
	return c, err
}

// adopt gives the conversation of an anonymous visitor to a customer, and removes the customer's stale links. It ends the anonymous
// tokens last, so a request that fails earlier can be repeated. Of two customers, the condition lets one win.
func (v *Visitors) adopt(ctx context.Context, customer, visitor auth.Identity, room *storage.Room, stale []string) error {
	links := []command.Attribute{{Name: room.Key.Room, Value: jsonOf(true)}}
	for _, name := range stale {
		if name != room.Key.Room {
			links = append(links, command.Attribute{Name: name})
		}
	}
	slices.SortFunc(links, func(a, b command.Attribute) int { return cmp.Compare(a.Name, b.Name) })
	attributes := append(customerAttributes(customer), command.Attribute{Name: attributeIdentifiedAt, Value: jsonOf(v.Store.Now())})
	for _, step := range []command.Command{
		&command.PutUser{Key: storage.UserKey{NS: customer.Namespace, User: customer.User}, By: supportActor, Set: links},
		&command.RoomSet{
			Room: room.Key, By: supportActor, Name: &customer.Name, Attributes: attributes, If: &command.Condition{Match: []string{room.Version()}},
		},
	} {
		if _, err := v.Calls.Write(ctx, step); err != nil {
			return err
		}
	}
	if _, err := v.Accounts.Logout(ctx, visitor, accounts.LogoutInput{All: true}); err != nil {
		return err
	}
	return v.Barrier(ctx) // the new token must count this logout
}
