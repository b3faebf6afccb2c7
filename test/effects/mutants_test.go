package effects

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var mutantsFlag = flag.Bool("mutants", false, "put known faults back, and require that the test finds each")

// mutant is a fault that a release had.
type mutant struct {
	name, file string
	// after is the text of the file behind which the statement goes.
	after, statement string
	// found is what the scenario must report.
	scenario, found string
}

var mutants = []mutant{
	{
		"recursive-metadata", "catalogue/did_commands.go", "child.meta.Lay(passedOn)", "child.allowed |= effectMetadata",
		"generic", `did user\.ann:\w+\.datatype`,
	},
	{"archive", "catalogue/attach.go", "\ta.pack(e)", "file.allowed |= effectAttach", "generic", `did user\.ann:\w+\.constituent`},
	{"dirac-parent", "catalogue/attach.go", "parent.allowed |= a.named", "parent.allowed |= effectAttach", "generic", `content user\.ann:/user\.ann`},
	{
		"dataset-of-another", "catalogue/did_changes_permission.go", "authorizeOwner(n *command.NewCollection) error {", "return nil",
		"generic", `attributed ann`,
	},
	{
		"rule-purges-what-it-found", "catalogue/rule/*.go", "borrow(r *Rule, replica *did.Replica) error {", "return nil",
		"generic", `replica user\.ann:loose SOUTH\.tombstone`,
	},
	{
		"move-override", "catalogue/rule/rule_permission.go", "successorModel(old *Rule, holder uint32, o *command.RuleOptions) (*Rule, *chooser, error) {",
		"return s.uncheckedModel(holder, o)", "belleii", `rule (ann|root) user\.eve:`,
	},
	{"rule-as-a-gift", "catalogue/rule/rule_permission.go", "holder *account.Account, locked bool) error {", "return nil", "belleii", `rule (ann|root) user\.eve:`},
	{"identity-without-proof", "catalogue/account/identity_proof.go", "present *Identity, c *command.AddIdentity) error {", "return nil", "cms", `login \S+ eve`},
	{"imported-user-name", "catalogue/account/identity_proof.go", "mistakes *command.Mistakes) error {", "return nil", "cms", `eve knows the password`},
	{
		"unlimited-guesses", "httpapi/auth/password_attempt.go", "secret, hash string) (good bool, err error) {",
		"return passwordAttempt{service: s, req: req}.matches(secret, hash)", "cms", `eve can guess passwords`,
	},
	{
		"subscription-for-another", "catalogue/subscription/subscription_permission.go", "action account.Action) error {", "return nil",
		"self-service", `subscription (ann|root) `,
	},
	{
		"mover-of-all-sites", "catalogue/rse/mover_permission.go", "movesEverywhere(v kv.View, issuer, what string) (bool, error) {", "return true, nil",
		"mover", `(replica|request) \S+ (SOUTH|FAR)\.state`,
	},
}

// plant returns the sources with all mutants, by path. Each mutant acts only if the variable DAPPLE_MUTANT has its name,
// so that one build serves all.
func plant(t *testing.T) map[string]string {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	sources := map[string]string{}
	for _, m := range mutants {
		paths, err := filepath.Glob(filepath.Join(root, m.file))
		require.NoError(t, err)
		places := 0
		for _, path := range paths {
			source, known := sources[path]
			if !known {
				text, err := os.ReadFile(path)
				require.NoError(t, err)
				source = string(text)
			}
			if n := strings.Count(source, m.after); n > 0 {
				places += n
				sources[path] = strings.Replace(source, m.after, fmt.Sprintf("%s\nif planted == %q { %s }", m.after, m.name, m.statement), 1)
				sources[filepath.Join(filepath.Dir(path), "planted.go")] = "package " + filepath.Base(filepath.Dir(path)) +
					"\nimport \"os\"\nvar planted = os.Getenv(\"DAPPLE_MUTANT\")\n"
			}
		}
		require.Equal(t, 1, places, "the code has changed: find a new place for the mutant %s", m.name)
	}
	return sources
}

// TestMutants always checks that the mutants fit the code. With -mutants, it builds and runs them. The files of the project stay as they are.
func TestMutants(t *testing.T) {
	dir, replace := t.TempDir(), map[string]string{}
	for path, source := range plant(t) {
		replace[path] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		require.NoError(t, os.WriteFile(replace[path], []byte(source), 0o600))
	}
	if !*mutantsFlag {
		return
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600))
	program := filepath.Join(dir, "effects.test")
	out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", filepath.Join(dir, "overlay.json"), "-o", program, ".").CombinedOutput()
	require.NoError(t, err, string(out))
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			run := exec.CommandContext(t.Context(), program, "-test.run", "^TestEffects$/^"+m.scenario+"$")
			run.Env = append(os.Environ(), "DAPPLE_MUTANT="+m.name)
			out, _ := run.CombinedOutput() // it fails
			found := regexp.MustCompile("forbidden: " + m.found + ".*").Find(out)
			require.NotNil(t, found, "%.3000s", out)
			t.Logf("%s", found)
		})
	}
}
