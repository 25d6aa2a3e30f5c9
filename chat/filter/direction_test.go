package filter

import (
	"strings"
	"testing"
)

// controls turns the names of the controls of direction into those characters.
var controls = strings.NewReplacer(
	"<RLO>", "\u202e", "<LRO>", "\u202d", "<RLE>", "\u202b", "<LRE>", "\u202a", "<PDF>", "\u202c",
	"<LRI>", "\u2066", "<RLI>", "\u2067", "<FSI>", "\u2068", "<PDI>", "\u2069", "<RLM>", "\u200f", "<LRM>", "\u200e",
)

func TestTextIsReadInTheOrderOfTheScreen(t *testing.T) {
	f := New([]string{"darn", "bad egg", "كلب"}, []string{"evil.com"})
	for text, want := range map[string]string{ // "" = it passes
		"<RLO>nrad":                            "<RLO>****",
		"oh <RLO>ti nrad<PDF> all":             "oh <RLO>ti **** all",
		"da<RLO>nr<PDF>":                       "****",
		"<RLO>gge dab":                         "<RLO>*******",
		"<RLO>moc.live":                        "<RLO>********",
		"<RLO>n<LRO>ar<PDF>d":                  "<RLO>****",
		"<RLE>n<RLM>r<RLM>a<RLM>d":             "<RLE>****",
		"<RLM>rn<RLM>da":                       "<RLM>****",
		"<RLI><LRI>rn<PDI><LRI>da<PDI><PDI> x": "<RLI><LRI>**** x",
		"<LRO>بلك":                             "<LRO>***",
		"<RLO>darn":                            "<RLO>****", // Some screens ignore the control.

		"nrad": "", "<RLO>x<PDF> nrad": "", "<RLO>x\nnrad": "", "<RLI><RLO>x<PDI> nrad": "", "<RLE>nrad": "",
		"<LRE>+1 555<PDF> nrad بلك": "", "<FSI>بلك<PDI><LRM> nrad": "",
	} {
		got, found := f.Mask(controls.Replace(text))
		if found != (want != "") || (found && got != controls.Replace(want)) {
			t.Errorf("%s: %q, %v, want %s", text, got, found, want)
		}
	}
}

func TestGrowingTextIsNotCutAfterAControl(t *testing.T) {
	f, line := New([]string{"darn"}, nil), controls.Replace("one two <RLO>three four five six")
	if _, used, _ := f.MaskGrowing(line); used != len("one ") {
		t.Errorf("%q is taken while its line is open", line[:used])
	}
	if masked, _, _ := f.MaskGrowing(line + " nrad\nand a new line"); !strings.Contains(masked, "six ****\n") {
		t.Errorf("the whole line becomes %q", masked)
	}
}
