package pubsub

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/eclipse/paho.golang/packets"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

var errPropertySyntax = shell.Usagef("-D must be followed by PACKET NAME VALUE, or by PACKET user-property KEY VALUE")

var messageProperties = []string{
	"content-type", "correlation-data", "message-expiry-interval", "payload-format-indicator", "response-topic",
}

// propertyNames lists the properties of each packet. All packets also accept user-property.
var propertyNames = map[string][]string{
	"connect": {
		"maximum-packet-size", "receive-maximum", "request-problem-information", "request-response-information",
		"session-expiry-interval", "topic-alias-maximum",
	},
	"publish":    append(slices.Clone(messageProperties), "topic-alias"),
	"will":       append(slices.Clone(messageProperties), "will-delay-interval"),
	"subscribe":  {"subscription-identifier"},
	"disconnect": {"reason-string", "session-expiry-interval"},
}

// packetProperties holds the properties from -D. It has an entry for each packet that the command sends.
type packetProperties map[string]*packets.Properties

// help returns the paragraph of the help text that explains -D.
func (all packetProperties) help() string {
	lines := []string{
		"-D PACKET NAME VALUE sets an MQTT 5 property and can be repeated.",
		"Every packet accepts -D PACKET user-property KEY VALUE. The other names are:",
	}
	for _, packet := range slices.Sorted(maps.Keys(all)) {
		label := packet
		for row := range slices.Chunk(propertyNames[packet], 3) {
			lines = append(lines, fmt.Sprintf("  %-12s%s", label, strings.Join(row, "  ")))
			label = ""
		}
	}
	return strings.Join(lines, "\n")
}

// parseProperty sets a property of a packet from the first arguments, and returns the other arguments.
func (all packetProperties) parseProperty(packet string, args []string) (rest []string, err error) {
	if len(args) < 2 {
		return nil, errPropertySyntax
	}
	p, name, value := all[packet], strings.ToLower(args[0]), args[1]
	switch {
	case packet == "unsubscribe", packet == "connect" && strings.HasPrefix(name, "authentication-"):
		return nil, shell.Usagef("-D %s %s is not supported; use mosquitto_pub or mosquitto_sub for this", packet, name)
	case p == nil:
		return nil, shell.Usagef("-D %s: the packet must be one of %s", packet, strings.Join(slices.Sorted(maps.Keys(all)), ", "))
	case name == "user-property":
		if len(args) < 3 {
			return nil, errPropertySyntax
		}
		p.User = append(p.User, packets.User{Key: value, Value: args[2]})
		return args[3:], checkLength("a value of -D", value, args[2])
	case !slices.Contains(propertyNames[packet], name):
		return nil, shell.Usagef("-D %s %s: the name must be %s or user-property", packet, name, strings.Join(propertyNames[packet], ", "))
	}
	if err := setProperty(p, name, value); err != nil {
		return nil, shell.Usagef("-D %s %s %w", packet, name, err)
	}
	return args[2:], checkLength("a value of -D", value)
}

// setProperty sets one of the properties in propertyNames.
func setProperty(p *packets.Properties, name, value string) error {
	switch name {
	case "content-type":
		p.ContentType = value
	case "correlation-data":
		p.CorrelationData = []byte(value)
	case "reason-string":
		p.ReasonString = value
	case "response-topic":
		if strings.ContainsAny(value, "+#") {
			return errors.New("must not contain + or #")
		}
		p.ResponseTopic = value
	case "maximum-packet-size":
		return setNumber(&p.MaximumPacketSize, value, 1, math.MaxUint32)
	case "message-expiry-interval":
		return setNumber(&p.MessageExpiry, value, 0, math.MaxUint32)
	case "payload-format-indicator":
		return setNumber(&p.PayloadFormat, value, 0, 1)
	case "receive-maximum":
		return setNumber(&p.ReceiveMaximum, value, 1, math.MaxUint16)
	case "request-problem-information":
		return setNumber(&p.RequestProblemInfo, value, 0, 1)
	case "request-response-information":
		return setNumber(&p.RequestResponseInfo, value, 0, 1)
	case "session-expiry-interval":
		return setNumber(&p.SessionExpiryInterval, value, 0, math.MaxUint32)
	case "subscription-identifier":
		return setNumber(&p.SubscriptionIdentifier, value, 1, 1<<28-1)
	case "topic-alias":
		return setNumber(&p.TopicAlias, value, 1, math.MaxUint16)
	case "topic-alias-maximum":
		return setNumber(&p.TopicAliasMaximum, value, 0, math.MaxUint16)
	case "will-delay-interval":
		return setNumber(&p.WillDelayInterval, value, 0, math.MaxUint32)
	}
	return nil
}

func setNumber[T byte | uint16 | uint32 | int](field **T, value string, lowest, highest T) error {
	n, err := strconv.ParseUint(value, 10, 32)
	if err != nil || n < uint64(lowest) || n > uint64(highest) {
		return fmt.Errorf("must be a number between %d and %d", lowest, highest)
	}
	*field = new(T(n))
	return nil
}
