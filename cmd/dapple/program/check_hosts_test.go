package program

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestCheckRefusesSeveralHosts(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)

	for _, form := range []string{
		"%s\n%s\n", "url,size\n%s,1200\n%s,3400\n", "%s|1200\n%s|3400\n", "<md5>  %s\n<md5>  %s\n", "path=%s\npath=%s\n",
		`[{"url":"%s"},{"path":"%s"}]`, `<dump><entry name="%s"/><entry name="%s"/></dump>`,
	} {
		_, stderr := s.checkAsText(exitFailure, fmt.Sprintf(form, "https://store.example/disk/a", "https://joe:secret@mirror.example/disk/b"))
		assert.Contains(t, stderr, `several hosts, such as "store.example" and "mirror.example"`, form)

		for _, same := range []string{"https://STORE.example:443", "root://joe@store.example:1094/"} {
			_, stderr = s.checkAsText(0, fmt.Sprintf(form, "https://store.example/disk/a", same+"/disk/b"))
			assert.NotContains(t, stderr, "warning", form)
		}
	}
}

func TestCheckRefusesSeveralHostsBesidePaths(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)
	text := "path,url,size\na,https://store.example/a,1200\nb,https://mirror.example/b,3400\n"

	_, stderr := s.checkAsText(exitFailure, text)
	assert.Contains(t, stderr, "several hosts")

	_, stderr = s.checkAsText(0, text, "--no-strict")
	assert.Contains(t, stderr, "several hosts")

	_, stderr = s.checkAsText(0, text, "--column", "url=")
	assert.NotContains(t, stderr, "several hosts")
}

func TestCheckAcceptsAllHostsOfTheRSE(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)
	s.do(0, "rse", "protocol", s.rse(), "root://xrootd.example:1094//disk")
	own := "https://h1.example/index.html\nhttps://h1.example/disk/a\nroot://xrootd.example//disk/b\n"

	_, stderr := s.checkAsText(0, own)
	assert.NotContains(t, stderr, "warning")

	_, stderr = s.checkAsText(exitFailure, own+"https://mirror.example/disk/b\n")
	assert.Contains(t, stderr, `4: the listing has several hosts, such as the RSE's own "h1.example" and the foreign "mirror.example"`)
}

func TestCheckAcceptsOtherSpellingsOfOwnHosts(t *testing.T) {
	t.Parallel()

	for protocol, url := range map[string]string{
		"https://dotted.example.:443/disk": "https://dotted.example/disk/b",
		"https://[2001:db8::1]:8443/disk":  "https://[2001:DB8::1]:8443/disk/b",
	} {
		s := newComparedSite(t)
		s.do(0, "rse", "protocol", s.rse(), protocol)

		result := s.check(0, "https://h1.example/disk/a\n"+url+"\n")
		assert.Empty(t, result.Warnings, protocol)
	}
}

// The paths come from the storage, which has lost b. A mirror still has it.
func TestCheckRefusesAMirrorBesideRowsWithoutAHost(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)
	const mirror = "https://mirror.example/disk/b"

	for _, text := range []string{
		"a\n" + mirror, mirror + "\n/disk/a", "file:///disk/a\n" + mirror, mirror + "\nhttps://h1.example/disk/a",
		"path,size\na,1200\n" + mirror + ",3400", `{"path":"a"}` + "\n" + `{"url":"` + mirror + `"}`,
		"path,name,size\n/disk/a,a,1200\n" + mirror + ",b,3400", "url,name,size\n/disk/a,a,1200\n" + mirror + ",b,3400",
	} {
		stdout, stderr := s.checkAsText(exitFailure, text)
		assert.Contains(t, stderr, `the foreign "mirror.example"`, text)
		assert.NotContains(t, stdout, "lost", text)
	}
}

func TestCheckAcceptsOneStorageInSeveralForms(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)
	const a, b = "https://alias.example/disk/a", "https://alias.example/disk/b"

	for _, text := range []string{
		"/disk/a\nhttps://h1.example/disk/b", "\n" + a + "\n" + b, a + "\n/disk/\n" + b,
		"url,size\n" + a + ",1200\n" + b + ",3400\nTotal,4600",
		"path,url,size\na,,1200\nb," + b + ",3400", "name,url,size\na,,1200\nb," + b + ",3400",
	} {
		assert.Empty(t, s.check(0, text+"\n").Warnings, text)
	}

	_, stderr := s.checkAsText(exitFailure, a+"|1200\n"+b+"|3400\nTotal|4600\n")
	assert.Contains(t, stderr, "looks like a row of totals")
}

func TestCheckLeavesOutRowsOfOtherRSEs(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)

	for _, form := range []string{"path,rse,size\na,%s,1200\nb,%s,3400\n", `[{"path":"a","rse":"%s"},{"path":"b","rse":"%s"}]`} {
		text := fmt.Sprintf(form, s.rse(), "OTHER")
		result := s.check(cli.ExitFindings, text)
		assert.Equal(t, [3]int64{1, 0, 0}, result.findings(), text)
		assert.Contains(t, strings.Join(result.Warnings, "\n"), "rows of other RSEs are left out", text)

		assert.Empty(t, s.check(0, text, "--column", "rse=").Warnings, text)
		assert.Empty(t, s.check(0, fmt.Sprintf(form, " "+strings.ToLower(s.rse()), "")).Warnings, form)
		assert.Empty(t, s.check(0, fmt.Sprintf(form, s.rse(), "NA")).Warnings, form)
	}
}

func TestCheckNeedsAColumnWithPaths(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)

	_, stderr := s.checkAsText(exitFailure, "url,size\nhttps://h1.example/disk/a,1200\n", "--column", "url=")
	assert.Contains(t, stderr, "--column leaves the table without a column for the path")
}
