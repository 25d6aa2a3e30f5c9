package accounts

import (
	"slices"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// privacySetting is the private setting with which a user hides read marks or presence from other users.
const privacySetting = "madang.privacy"

// privacyIn returns what a change of settings makes the user hide. It is nil if the change does not concern that.
func (s *Service) privacyIn(set []command.Attribute) (*command.Privacy, error) {
	i := slices.IndexFunc(set, func(a command.Attribute) bool { return a.Name == privacySetting })
	switch {
	case i < 0:
		return nil, nil
	case set[i].Value == nil:
		return new(command.Privacy), nil
	}
	var in struct {
		HideReceipts bool `json:"hide_receipts"`
		HidePresence bool `json:"hide_presence"`
	}
	if err := rpc.ReadObject(set[i].Value, &in); err != nil {
		return nil, problem.New(problem.BadPayload,
			`settings: %s must be an object such as {"hide_receipts":true,"hide_presence":false}; %s.`,
			privacySetting, err)
	}
	var p command.Privacy
	if in.HideReceipts {
		p |= command.HideReceipts
	}
	if in.HidePresence {
		p |= command.HidePresence
	}
	return &p, nil
}
