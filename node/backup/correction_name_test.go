package backup

import (
	"fmt"
	"testing"
)

func FuzzCorrectionName(f *testing.F) {
	f.Add("0123456789abcdef-20261201T000000.000Z.corrected-1796083200000-31536000000")
	f.Add(".corrected-1")
	f.Fuzz(func(t *testing.T, name string) {
		of, c, ok := parseCorrection(name)
		if !ok {
			return
		}
		if _, again, _ := parseCorrection(of + correctionInfix + fmt.Sprintf(correctionFormat, c.to, c.by)); again != c {
			t.Errorf("%+v is read as %+v", c, again)
		}
	})
}
