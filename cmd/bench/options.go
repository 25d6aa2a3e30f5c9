//go:build linux

package bench

import "fmt"

// maxSize is the size of the largest message. An MQTT packet has at most 256 MB, including topic and properties.
const maxSize = 255 << 20

// maxRate is the highest valid rate per second. A higher one is probably a mistake.
const maxRate = 10_000_000

// OptionError describes an invalid option of a scenario and its valid values. Nothing was measured.
type OptionError struct{ text string }

// Error returns the description, with the flag of the command that sets the option.
func (e *OptionError) Error() string { return e.text }

func optionf(format string, args ...any) error { return &OptionError{fmt.Sprintf(format, args...)} }

// checkAll returns the first error.
func checkAll(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

func checkCount(what, flag string, n, least, most int) error {
	if n < least || n > most {
		return optionf("%d %s (%s): must be %d to %d", n, what, flag, least, most)
	}
	return nil
}

func checkQoS(qos byte) error { return checkCount("as QoS", "-q", int(qos), 0, 2) }

// checkRate accepts 0, which means no rate, and refuses NaN.
func checkRate(flag string, perSecond float64) error {
	if !(perSecond >= 0 && perSecond <= maxRate) {
		return optionf("%s %v: must be 0 to %d a second", flag, perSecond, maxRate)
	}
	return nil
}
