package program

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestMisspeltVariableStopsTheProgram(t *testing.T) {
	testrun.Slow(t)
	for variable, meant := range map[string]string{
		"DAPPLE_BACKUPS_TO":        "DAPPLE_BACKUP_TO",
		"DAPPLE_HTTP_TLS_CERTS":    "DAPPLE_HTTP_TLS_CERT",
		"DAPPLE_NODEID":            "DAPPLE_NODE_ID",
		"DAPPLE_ROOT_PASWORD":      rootPasswordVariable,
		"DAPPLE_TLS_HTTP_CERT":     "DAPPLE_HTTP_TLS_CERT",
		"DAPPLE_ROOTPASSWORD_FILE": "DAPPLE_ROOT_PASSWORD_FILE",
		"DAPPLE_url":               "DAPPLE_URL",
	} {
		t.Run(variable, func(t *testing.T) {
			u := newUser(t)
			t.Setenv(variable, "x")

			for _, command := range []string{"serve", "serve --check --node-id a --data-dir " + t.TempDir(), "cluster-key"} {
				u.fails(exitUsage, variable+" is not a setting: rename it to "+meant, command)
			}
			u.prints("version")
		})
	}
}

// Such a variable may be another program's, or that of an image.
func TestForeignVariableIsAWarning(t *testing.T) {
	testrun.Slow(t)
	for _, variable := range []string{"DAPPLE_VERSION", "DAPPLE_HOME", "DAPPLE_IMAGE", "DAPPLE_TAG", "DAPPLE_BIN", "DAPPLE_PORT", "DAPPLE_API_KEY", dryRunVariable} {
		t.Run(variable, func(t *testing.T) {
			t.Setenv(variable, "1")

			code, out, problem := newUser(t).run("cluster-key")
			require.Zero(t, code, problem)
			require.NotEmpty(t, out)
			require.Contains(t, problem, "dapple: warning: unknown environment variable "+variable)
		})
	}
}

// The user means the command to have the rights of that credential, and the saved login may have more.
func TestIgnoredCredentialNeverLeadsToTheSavedLogin(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1)
	u := newUser(t)
	u.logIn(cluster.URLs(), "")

	for _, variable := range []string{"DAPPLE_API_KEY", "DAPPLE_TOKEN", "DAPPLE_AUTH_TOKEN", "DAPPLE_SECRET", "DAPPLE_PASS", "DAPPLE_AUTH", "DAPPLE_USER_PASSWORD", "DAPPLE_TOKEN_FILE"} {
		t.Run(variable, func(t *testing.T) {
			t.Setenv(variable, "hidden")

			for _, command := range []string{"scope add lab", "rse add DISK --json", "rule delete abc", "mover --once", "join-token", "cluster backup " + t.TempDir()} {
				u.fails(cli.ExitUsage, variable+" is set", command)
			}

			u.fails(cli.ExitUsage, variable+" is set", "import --dry-run "+os.DevNull)

			t.Setenv("DAPPLE_PASSWORD", testcluster.Password)
			u.fails(cli.ExitUsage, variable+" is set", "scope add lab")
			require.Contains(t, u.prints("whoami --user "+testcluster.User), "root")
		})
	}
	require.NotContains(t, u.prints("scope list"), "lab")

	t.Run("other commands' credentials", func(t *testing.T) {
		t.Setenv("DAPPLE_CLUSTER_KEY_FILE", "key")
		t.Setenv("DAPPLE_KEYS_SERVICE_HOST", "10.0.0.1")
		u.prints("whoami")
	})
	t.Run("the command that reads the token file", func(t *testing.T) {
		t.Setenv("DAPPLE_TOKEN_FILE", writeFile(t, "no-token"))
		_, _, problem := u.run("token revoke")
		require.NotContains(t, problem, "is set")
	})
}

func TestIgnoredDryRunIsRefused(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1)
	u := newUser(t)
	u.logIn(cluster.URLs(), "")
	list := writeFile(t, "did,size,rse\nlab:a,1,DISK\n")

	t.Run("misspelt", func(t *testing.T) {
		t.Setenv("DAPPLE_DRYRUN", "1")
		u.fails(exitUsage, "DAPPLE_DRYRUN has no effect", "import --create "+list)
	})

	t.Setenv(dryRunVariable, "true")
	for _, command := range []string{"import --create " + list, "rse drain DISK", "rse import " + os.DevNull, "add " + t.TempDir() + " lab:all"} {
		u.fails(exitUsage, dryRunVariable+" has no effect", command)
	}
	u.prints("import --create --dry-run " + list)
	require.NotContains(t, u.prints("scope list"), "lab")

	t.Setenv(dryRunVariable, "false")
	u.prints("import --create " + list)
	require.Contains(t, u.prints("scope list"), "lab")
}
