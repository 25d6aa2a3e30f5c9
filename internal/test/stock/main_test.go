//go:build real

package stock

import (
	"fmt"
	"os"
	"testing"
)

// root is the directory of the repository.
const root = "../../.."

func TestMain(m *testing.M) {
	if os.Getenv("MADANG_TEST_CLIENTS") == "" {
		fmt.Println("SKIPPED: make test-clients runs these tests")
		return
	}
	m.Run()
}
