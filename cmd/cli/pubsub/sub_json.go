package pubsub

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/eclipse/paho.golang/paho"
)

// jsonMessage is the output of %j and %J. It has the keys that mosquitto_sub prints.
type jsonMessage struct {
	Time       string         `json:"tst"`
	Topic      string         `json:"topic"`
	QoS        byte           `json:"qos"`
	Retain     int            `json:"retain"`
	Length     int            `json:"payloadlen"`
	PacketID   uint16         `json:"mid,omitzero"`
	Properties jsonProperties `json:"properties,omitzero"`
	Payload    any            `json:"payload"`
}

type jsonProperties struct {
	PayloadFormat  *byte           `json:"payload-format-indicator,omitzero"`
	Expiry         *uint32         `json:"message-expiry-interval,omitzero"`
	ContentType    string          `json:"content-type,omitzero"`
	ResponseTopic  string          `json:"response-topic,omitzero"`
	Correlation    string          `json:"correlation-data,omitzero"`
	SubscriptionID *int            `json:"subscription-identifier,omitzero"`
	TopicAlias     *uint16         `json:"topic-alias,omitzero"`
	User           json.RawMessage `json:"user-properties,omitzero"`
}

// formatJSON returns a message as one line of JSON. With embed, the payload must be JSON and is not quoted.
func formatJSON(m *paho.Publish, now time.Time, embed bool) (string, error) {
	p := m.Properties
	out := jsonMessage{
		Time: now.Format("2006-01-02T15:04:05.000000-0700"), Topic: m.Topic,
		QoS: m.QoS, Retain: bit(m.Retain), Length: len(m.Payload), PacketID: m.PacketID,
		Properties: jsonProperties{
			PayloadFormat: p.PayloadFormat, Expiry: p.MessageExpiry, ContentType: p.ContentType,
			ResponseTopic: p.ResponseTopic, Correlation: string(p.CorrelationData),
			SubscriptionID: p.SubscriptionIdentifier, TopicAlias: p.TopicAlias, User: encodeUserProperties(p.User),
		},
	}
	switch {
	case len(m.Payload) == 0: // printed as null
	case !embed:
		out.Payload = string(m.Payload)
	case json.Valid(m.Payload):
		out.Payload = json.RawMessage(m.Payload)
	default:
		return "", fmt.Errorf("cannot print a message on %q with %%J because its payload is not JSON; use %%j", m.Topic)
	}
	var line strings.Builder
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(out)
	return strings.TrimSuffix(line.String(), "\n"), err
}

// encodeUserProperties returns a JSON object, or nil without properties. It keeps their order and repeated keys.
func encodeUserProperties(user paho.UserProperties) json.RawMessage {
	if len(user) == 0 {
		return nil
	}
	var members [][]byte
	for _, u := range user {
		key, _ := json.Marshal(u.Key) // encoding a string cannot fail
		value, _ := json.Marshal(u.Value)
		members = append(members, fmt.Appendf(nil, "%s:%s", key, value))
	}
	return fmt.Appendf(nil, "{%s}", bytes.Join(members, []byte(",")))
}
