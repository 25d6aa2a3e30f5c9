package calls

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestMain(m *testing.M) { testcluster.VerifyTestMain(m) }
