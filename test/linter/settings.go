package main

import (
	"log"
	"regexp"
	"slices"
	"strings"

	"codeberg.org/polyfloyd/go-errorlint/errorlint"
	cyclop "github.com/bkielbasa/cyclop/pkg/analyzer"
	"github.com/gordonklaus/ineffassign/pkg/ineffassign"
	thelper "github.com/kulti/thelper/pkg/analyzer"
	"github.com/ldez/usetesting"
	revive "github.com/mgechev/revive/lint"
	"github.com/mgechev/revive/rule"
	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/passes/inline"
	"golang.org/x/tools/go/analysis/passes/shadow"
	"golang.org/x/tools/go/analysis/suite/vet"
	"honnef.co/go/tools/quickfix"
	"honnef.co/go/tools/simple"
	"honnef.co/go/tools/staticcheck"
	"honnef.co/go/tools/stylecheck"
)

// linters returns the analyzers of each linter, by the name that findings and nolint comments use.
func linters(pkg *sources) map[string][]*analysis.Analyzer {
	const helperChecks = "t_name,t_first,tb_first,b_name,b_begin,b_first,f_name,f_begin,f_first"

	return map[string][]*analysis.Analyzer{
		conditions:    {conditionsAnalyzer(pkg)},
		"cyclop":      {withFlag(cyclop.NewAnalyzer(), "maxComplexity", "20")},
		"errcheck":    {errcheckAnalyzer(pkg, uncheckedCalls)},
		"errorlint":   {withFlag(errorlint.NewAnalyzer(), "errorf", "true")},
		"forbidigo":   {forbidigoAnalyzer(notInStateMachine)},
		"gofumpt":     {gofumptAnalyzer(pkg)},
		"govet":       slices.Concat(vetAnalyzers(pkg), []*analysis.Analyzer{inline.Analyzer, shadow.Analyzer}),
		"ineffassign": {ineffassign.Analyzer},
		"misspell":    {misspellAnalyzer(pkg)},
		"revive":      {reviveAnalyzer(pkg, reviveRules)},
		"staticcheck": staticcheckAnalyzers(),
		"thelper":     {withFlag(thelper.NewAnalyzer(), "checks", helperChecks)},
		"unconvert":   {unconvertAnalyzer(pkg)},
		"unparam":     {unparamAnalyzer()},
		"unused":      {unusedAnalyzer(pkg)},
		"usetesting":  {withFlag(usetesting.NewAnalyzer(), "ossetenv", "true")},
	}
}

func withFlag(analyzer *analysis.Analyzer, name, value string) *analysis.Analyzer {
	if err := analyzer.Flags.Set(name, value); err != nil {
		log.Fatalf("linter %s: %v", analyzer.Name, err)
	}

	return analyzer
}

// uncheckedCalls print, or close what was only read.
var uncheckedCalls = []string{
	"fmt.Fprint",
	"fmt.Fprintf",
	"fmt.Fprintln",
	"(io.Closer).Close",
	"(io.ReadCloser).Close",
	"(net.Listener).Close",
	"(*os.File).Close",
	"(*github.com/dapple-catalogue/dapple/fsm.View).Close",
	"(*github.com/cockroachdb/pebble/v2.Batch).Close",
}

var reviveRules = []revive.Rule{
	&rule.ExportedRule{},
	&rule.PackageCommentsRule{},
	&rule.VarNamingRule{},
	&rule.ReceiverNamingRule{},
	&rule.ErrorReturnRule{},
	&rule.ErrorStringsRule{},
	&rule.ContextAsArgumentRule{},
	&rule.UnreachableCodeRule{},
	&rule.RedefinesBuiltinIDRule{},
	&rule.SuperfluousElseRule{},
}

func staticcheckAnalyzers() (analyzers []*analysis.Analyzer) {
	leftToRevive := []string{"ST1000", "ST1003", "ST1016", "ST1020", "ST1021", "ST1022"} // names and doc comments
	for _, check := range slices.Concat(staticcheck.Analyzers, stylecheck.Analyzers, simple.Analyzers, quickfix.Analyzers) {
		if !slices.Contains(leftToRevive, check.Analyzer.Name) {
			analyzers = append(analyzers, check.Analyzer)
		}
	}

	return analyzers
}

// stateMachine matches the files that must be without clock and chance. test/house checks that it has all that they import.
var stateMachine = regexp.MustCompile(`^(catalogue|fsm|command|internal/(halt|shell|units))/`)

// notInStateMachine has forbidigo's patterns, each with its message.
var notInStateMachine = []string{
	`^time\.(Now|Since|Until|After|Tick|NewTimer|NewTicker|AfterFunc|Sleep)$(# the state machine has no clock; log time comes with the entry)?`,
	`^(math/)?rand\..*$(# the state machine has no random numbers; they come with the command)?`,
	`^os\.(Getenv|LookupEnv|Environ)$(# the state machine does not depend on the environment)?`,
}

// isExcluded reports whether a finding is acceptable without a nolint comment.
func isExcluded(f finding) bool {
	if f.inGeneratedFile {
		return !slices.Contains(vet.Suite, f.analyzer)
	}

	isTest := strings.HasSuffix(f.path, "_test.go")
	switch f.linter {
	case "cyclop", "errcheck":
		return isTest
	case "forbidigo":
		return isTest || !stateMachine.MatchString(f.path) || mayReadClock(f)
	case "govet": // An err of its own in an inner scope is idiom; any other shadow is a finding.
		return strings.HasPrefix(f.message, `declaration of "err" shadows`)
	case "unparam":
		return isTest || constantArgument.MatchString(f.message)
	}

	return false
}

// An append function takes a buffer, also where all callers of today have none.
var constantArgument = regexp.MustCompile(`b always receives nil|newest always receives`)

func mayReadClock(f finding) bool {
	switch f.path {
	case "fsm/entry_apply.go", "fsm/command_apply.go", "fsm/metrics.go": // Metrics need the clock; nothing of the state comes from it.
		return strings.Contains(f.sourceLine, "started")
	case "fsm/disk/compaction_throttle.go": // The speed of compactions is not part of the state either.
		return true
	case "internal/units/duration.go": // Searches use this package to read times. Only a message of the commands has the clock.
		return true
	}

	return false
}
