// devcluster run -- go test
package example

import (
	"net/http"
	"os"
	"testing"
)

func TestLeader(t *testing.T) {
	answer, err := http.Get(os.Getenv("MARATHON_URL") + "/v2/leader")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Fatalf("no leader: %s", answer.Status)
	}
}
