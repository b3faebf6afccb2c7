//go:build !windows

package kills

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

var (
	programFlag = flag.String("program", "", "the dapple that runs the commands; by default, the test builds it")
	stopFlag    = flag.String("stop", killBefore, "how a command stops at a write: before, after or interrupt")
	allFlag     = flag.Bool("all", false, "run every row in every setting, also those that add little for their cost")
	levelFlag   = flag.Uint64("level", 0, "the feature level of the sites, to show what an earlier release fails; by default, the newest")
	earlyFlag   = flag.Bool("early", false, "run the manual's command once the leases have ended, before the trash expires")
)

func TestMain(m *testing.M) {
	testrun.AtOnce(12)
	if err := run(m); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func run(m *testing.M) error {
	if *stopFlag != killBefore && *stopFlag != killAfter && *stopFlag != interrupt {
		return fmt.Errorf("-stop must be %s, %s or %s", killBefore, killAfter, interrupt)
	}

	if *programFlag == "" && !testing.Short() {
		dir, err := os.MkdirTemp("", "kills")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)

		if *programFlag, err = testrun.Program(dir); err != nil {
			return err
		}
	}

	m.Run()
	return nil
}
