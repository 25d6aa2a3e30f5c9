package pubsub

import (
	"cmp"
	"crypto/rand"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// Protocol levels in CONNECT.
const (
	mqtt31  = 3
	mqtt311 = 4
	mqtt5   = 5
)

var protocolLevels = map[string]byte{
	"31": mqtt31, "3.1": mqtt31, "mqttv31": mqtt31,
	"311": mqtt311, "3.1.1": mqtt311, "mqttv311": mqtt311,
	"5": mqtt5, "mqttv5": mqtt5,
}

// clientFlags are the flags that pub and sub share.
type clientFlags struct {
	Flags
	versionName            string
	keepAlive              uint16
	debug                  bool
	willTopic, willPayload string
	willQoS                uint8
	willRetain             bool
	propertyPackets        []string // the first argument of each -D

	// withFlags derives these fields from the flags.
	version    byte
	properties packetProperties
	debugOut   io.Writer
}

// newClientFlags returns the flags of a command whose -D accepts the named packets.
func newClientFlags(packetNames ...string) *clientFlags {
	f := &clientFlags{properties: packetProperties{}}
	for _, name := range packetNames {
		f.properties[name] = new(packets.Properties)
	}
	return f
}

func (f *clientFlags) register(cmd *cobra.Command) {
	f.RegisterAddress(cmd)
	fl := cmd.Flags()
	fl.StringVarP(&f.User, "username", "u", "", "user `name`; none = guest")
	fl.StringVarP(&f.Password, "pw", "P", "", "`password`, or a token with the user name -")
	fl.StringVarP(&f.clientID, "id", "i", "", "client `id`, the name of the device (default: chosen by the broker)")
	fl.Uint8VarP(&f.QoS, "qos", "q", 1, "`QoS` 0, 1 or 2")
	fl.StringVarP(&f.versionName, "protocol-version", "V", "5", "MQTT `version`: 31, 311 or 5; also mqttv31, mqttv311 or mqttv5")
	fl.Uint16VarP(&f.keepAlive, "keepalive", "k", 30, "keep-alive in `seconds`; 0 = none")
	fl.BoolVarP(&f.debug, "debug", "d", false, "print a line for each packet to stdout")
	fl.BoolVar(&f.insecure, "insecure", false, "accept a trusted certificate for any host name; implies TLS, and port 8883 without -p")
	fl.StringVar(&f.willTopic, "will-topic", "", "`topic` of the will, which the broker publishes if the connection breaks")
	fl.StringVar(&f.willPayload, "will-payload", "", "`payload` of the will")
	fl.Uint8Var(&f.willQoS, "will-qos", 0, "`QoS` of the will")
	fl.BoolVar(&f.willRetain, "will-retain", false, "ask the broker to retain the will")
	fl.StringArrayVarP(&f.propertyPackets, "property", "D", nil, "set a property of a `packet`; its name and value follow (see above)")
	fl.SetInterspersed(false) // see readRemaining
	cmd.SetFlagErrorFunc(explainFlagError)
}

// check validates the flags and sets the protocol level.
func (f *clientFlags) check() error {
	f.version = protocolLevels[f.versionName]
	hasWillOptions := f.willPayload != "" || f.willQoS > 0 || f.willRetain || slices.Contains(f.propertyPackets, "will")
	switch {
	case f.version == 0:
		return shell.Usagef("-V must be 31, 311, 5, mqttv31, mqttv311 or mqttv5")
	case f.version != mqtt5 && len(f.propertyPackets) > 0:
		return shell.Usagef("-D needs MQTT 5; use -V 5")
	case f.willQoS > 2:
		return shell.Usagef("--will-qos must be 0, 1 or 2")
	case hasWillOptions && f.willTopic == "":
		return shell.Usagef("a will needs a topic; give --will-topic")
	case strings.ContainsAny(f.willTopic, "+#"):
		return shell.Usagef("--will-topic must not contain + or #")
	}
	return checkLength("--will-topic and --will-payload", f.willTopic, f.willPayload)
}

// checkLength refuses values that do not fit into an MQTT string. The library would send a damaged packet.
func checkLength(flags string, values ...string) error {
	for _, v := range values {
		if len(v) > math.MaxUint16 {
			return shell.Usagef("%s must be at most %d bytes", flags, math.MaxUint16)
		}
	}
	return nil
}

// connectPacket returns the CONNECT packet. keep is the session expiry in seconds, unless -D sets another.
func (f *clientFlags) connectPacket(user, password string, keep uint32) (*paho.Connect, error) {
	if f.version != mqtt5 && user == "" && password != "" {
		return nil, shell.Usagef("a password without a user name needs MQTT 5; give -u, or use -V 5")
	}
	p := f.properties["connect"]
	cp := &paho.Connect{
		ClientID: f.clientID, KeepAlive: f.keepAlive, CleanStart: keep == 0,
		Username: user, UsernameFlag: user != "", Password: []byte(password), PasswordFlag: password != "",
		// Connect.InitProperties panics if RequestResponseInfo is set without RequestProblemInfo.
		Properties: &paho.ConnectProperties{
			SessionExpiryInterval: cmp.Or(p.SessionExpiryInterval, &keep),
			ReceiveMaximum:        p.ReceiveMaximum,
			TopicAliasMaximum:     p.TopicAliasMaximum,
			MaximumPacketSize:     p.MaximumPacketSize,
			RequestProblemInfo:    p.RequestProblemInfo == nil || *p.RequestProblemInfo == 1,
			RequestResponseInfo:   p.RequestResponseInfo != nil && *p.RequestResponseInfo == 1,
			User:                  paho.UserPropertiesFromPacketUser(p.User),
		},
	}
	if f.version == mqtt31 && cp.ClientID == "" {
		cp.ClientID = "madang" + rand.Text()[:17] // MQTT 3.1 requires 1 to 23 characters
	}
	if f.willTopic != "" {
		cp.WillMessage = &paho.WillMessage{Topic: f.willTopic, Payload: []byte(f.willPayload), QoS: f.willQoS, Retain: f.willRetain}
		cp.InitWillProperties(f.properties["will"])
	}
	return cp, nil
}
