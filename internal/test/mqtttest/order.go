package mqtttest

import "fmt"

// Order checks the order of numbered messages, as one subscriber receives them from a room or as the log of the room
// has them. A message may come again, but not for the first time after a later message of its publisher. The zero value
// is ready to use.
type Order struct{ from map[string]*arrivals }

// arrivals are the messages of one publisher.
type arrivals struct {
	seen   map[int]bool
	newest int
}

// Add adds a message and reports whether it came for the first time. It returns an error if it should have come earlier.
func (o *Order) Add(publisher string, number int) (first bool, err error) {
	a := o.from[publisher]
	if a == nil {
		if o.from == nil {
			o.from = map[string]*arrivals{}
		}
		a = &arrivals{seen: map[int]bool{}, newest: -1}
		o.from[publisher] = a
	}
	if a.seen[number] {
		return false, nil
	}
	a.seen[number] = true
	if number < a.newest {
		return true, fmt.Errorf("%s: message %d came for the first time after message %d", publisher, number, a.newest)
	}
	a.newest = number
	return true, nil
}

// Has reports whether a message has come.
func (o *Order) Has(publisher string, number int) bool {
	a := o.from[publisher]
	return a != nil && a.seen[number]
}

// Count returns how many different messages of a publisher have come.
func (o *Order) Count(publisher string) int {
	if a := o.from[publisher]; a != nil {
		return len(a.seen)
	}
	return 0
}
