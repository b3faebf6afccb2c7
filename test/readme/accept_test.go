package readme

import (
	"strings"
	"testing"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// prelude catalogues the files a, b and sub/c, with second copies in backup. Its functions shorten the output:
// try prints the lines of a command that have a text, and its exit code. disk prints each file with its content, and marks
// those in the trash. edit overwrites a file, whose time may otherwise lag behind the catalogue's by a tick of the kernel.
const prelude = `
$ try() { text=$1; shift; dapple "$@" > said 2>&1; code=$?; grep -F -- "$text" said || cat said; echo "exit $code"; }
$ disk() { (cd $1; grep -r --exclude marker . . | sed 's|^./||; s|.dapple-trash/[^/]*/|TRASH |; s|lab/||' | LC_ALL=C sort | paste -sd ' '); }
$ names() { dapple did files $1 -o '{{.name}}' | LC_ALL=C sort | paste -sd ' '; }
$ edit() { echo $2 > $1; touch -d "@$(date +%s.%N)" $1; }
$ accept='add data lab:all --accept --yes'
$ mkdir -p data/sub; echo A > data/a; echo B > data/b; echo C > data/sub/c; touch -d 2019-03-01 data/a data/b data/sub/c; chmod 600 data/b
$ { dapple add data lab:all && dapple rse add DISK2 backup && RULE=$(dapple rule add lab:all 1 DISK2 --wait); } > said 2>&1 || cat said
`

// promises are sessions for what the guide "When files change" says without showing it.
var promises = map[string]string{
	"an edit is accepted and undone": `
$ dapple did add lab:other lab:a; dapple did meta lab:a id=12345678901234567 project=p; edit data/a A2; edit data/sub/c C2; echo N > data/new
$ try read verify lab:all
read 6 copies of 3 files ... 0 damaged, 2 changed, 0 missing
exit 21
$ try nothing add data lab:all --accept
dapple: nothing was changed: to carry out this plan without a terminal, add --yes
exit 2
$ try plan $accept --dry-run; disk backup; names lab:all
plan: 2 to replace, 0 to forget at DATA, 0 to remove from the catalogue, 1 to add
exit 21
a:A b:B sub/c:C
a b sub/c
$ try restore $accept; dapple rule wait lab:all; disk backup; names lab:other; dapple did meta lab:a | grep -c '12345678901234567\|project'
to get the old content back: dapple trash restore --replace lab:a lab:sub/c
exit 0
all 4 copies of the rule exist
TRASH a:A TRASH sub/c:C a:A2 b:B new:N sub/c:C2
a
2
$ dapple trash restore --replace 'lab:*' --since 1h > said 2>&1; disk backup; disk data; names lab:all; names lab:other
TRASH a:A2 TRASH sub/c:C2 a:A b:B new:N sub/c:C
TRASH a:A2 TRASH sub/c:C2 a:A b:B new:N sub/c:C
a b new sub/c
a
$ try added add data lab:all; try read verify lab:all; date -r data/a +%Y
added 0 files (0 B) to lab:all, 4 unchanged, 0 changed, 0 missing
exit 0
read 8 copies of 4 files ...
exit 0
2019`,

	"a disk is freed with one backup and another folder": `
$ mkdir other; echo O > other/o; { dapple add other lab:other; dapple rule update $RULE --lifetime 1s; dapple rule add lab:all 2 'DATA|DISK2|OTHER' --wait; } > said 2>&1
$ rm data/a; try 'dapple rule' $accept; sed -n 's/^or keep fewer copies: //p' said > advice; sh advice > said 2>&1; try 'forget a ' $accept; disk other
to keep the files only elsewhere, have 2 other RSEs, and run: dapple rule move ... '*\DATA\in_place'
or keep fewer copies: dapple rule add lab:all 1 '(DATA|DISK2|OTHER)\DATA\in_place' --wait && dapple rule update ... --lifetime 1s
exit 21
forget a at DATA: it stays at DISK2
exit 0
o:O`,

	"damage and last copies stay": `
$ echo X > data/a; touch -d 2019-03-02 data/a; edit data/b B2; rm backup/lab/b data/sub/c backup/lab/sub/c
$ try leave $accept; disk backup
leave a: it is damaged, ...
leave b: no trash would have its old content; to accept that, name the file after the dataset
leave sub/c: it has no other good copy; ...
exit 21
a:A
$ try nothing $accept typo; try accept add data lab:all b
dapple: nothing was changed, because "typo" is not a changed or missing file of the folder
exit ...
dapple: --yes and further paths go with --accept
exit 2
$ try plan $accept a b ./sub/c; dapple rule wait lab:all; disk backup; disk data; names lab:all
plan: 1 to replace, 0 to forget at DATA, 1 to remove from the catalogue, 0 to add
exit 21
all 2 copies of the rule exist
a:A b:B2
a:X b:B2
a b
$ edit data/b B3; echo rotten > backup/lab/b; try 'leave b' $accept b; dapple replica bad DISK2 lab:b --reason rot > said 2>&1
leave b: its copy at DISK2 differs too; first give that up with dapple replica bad
exit 21
$ try added $accept b; dapple rule wait lab:all; disk backup
added 1 file ...
exit 21
all 2 copies of the rule exist
TRASH b:rotten a:A b:B3
$ dapple rse attribute DISK2 trash_days=0; edit data/b B4; try 'leave b' $accept
leave b: no trash would have its old content; ...
exit 21`,

	"doubt changes nothing": `
$ edit data/a A2; rm data/b; mv backup away; mkdir backup; try nothing $accept; rmdir backup; mv away backup
dapple: nothing was changed, because the copy of ... at DISK2 cannot be read: ...
exit ...
$ mkdir -p data/deep/$(printf '%0200d/' $(seq 21)); try nothing $accept; rm -r data/deep # not even root can open so long a path
dapple: nothing was changed, because a part of the folder cannot be read
exit ...
$ dapple did close lab:all; try nothing $accept; dapple did reopen lab:all
dapple: nothing was changed, because lab:all is closed. To open it: dapple did reopen lab:all
exit ...
$ dapple rse update DISK2 --no-delete; try nothing $accept; dapple rse update DISK2 --delete
dapple: nothing was changed, because movers may not delete the copies at DISK2...
exit ...
$ dapple did add lab:fixed lab:a --monotonic; try nothing $accept; try nothing did delete lab:a
dapple: nothing was changed, because lab:fixed is monotonic, so no file can leave it
exit ...
dapple: nothing was changed, because lab:fixed is monotonic, so no file can leave it
exit ...
$ disk backup; try unchanged add data lab:all
a:A b:B sub/c:C
added 0 files (0 B) to lab:all, 1 unchanged, 1 changed, 1 missing
exit 21`,

	"the advice is true": `
$ dapple did add lab:other lab:a; edit data/a A2; try restore $accept
to get the old content back: dapple trash restore --replace lab:a
exit 0
$ edit data/a A3; edit data/b B2; try restore $accept a b
to get the old content back: dapple trash restore --replace lab:b
exit 0
$ edit data/a A4; dapple $accept a 2>&1 | grep -c restore; disk backup
0
TRASH a:A TRASH b:B sub/c:C`,

	"a copy that nothing keeps is no reason to forget a file": `
$ dapple rule update $RULE --lifetime 1s; while dapple rule show $RULE > said 2>&1; do sleep 0.1; done
$ rm data/a; try 'a: movers' $accept; dapple replica list lab:a --json | grep -c DATA
leave a: movers may delete all its other copies; first keep one with dapple rule add, or use dapple did delete
exit 21
1
$ dapple rule add lab:all 1 DISK2 --wait > said 2>&1; try 'forget a ' $accept; disk backup
forget a at DATA: it stays at DISK2
exit 0
a:A b:B sub/c:C`,

	"closed datasets and locked rules keep their files": `
$ dapple did add lab:paper lab:a; dapple did close lab:paper; try nothing did delete lab:b lab:a; dapple did reopen lab:paper
dapple: nothing was changed, because lab:paper is closed. To open it: dapple did reopen lab:paper
exit 8
$ dapple did add lab:papers lab:paper --type container; dapple rule update $(dapple rule add lab:papers 1 DISK2) --locked; try nothing did delete lab:a
dapple: nothing was changed, because lab:a is in lab:papers, which has a locked rule. ...
exit 8
$ dapple did delete lab:b; disk backup
TRASH b:B a:A sub/c:C`,

	"a stuck rule fails the verification": `
$ dapple account quota root DISK2=6; echo N > data/new; dapple add data lab:all > said 2>&1; dapple did add lab:part lab:new; dapple did add lab:rest lab:a
$ try 'not copied:' verify lab:all; try 'not copied:' verify lab:part; try read verify lab:rest
not copied: lab:new: the rule ... is stuck: ...
exit 21
not copied: lab:new: the rule ... is stuck: ...
exit 21
read 2 copies ...
exit 0`,

	"a mover that cannot look keeps what a refused mark has missed": `
$ rm data/a; try lacks rse mark DATA
dapple: ... lacks 1 of the 3 files of DATA, ...
exit 8
$ dapple rse attribute DISK2 trash_days=0 keep_last_copies=false; dapple rule update $RULE --lifetime 0s; while [ -e backup/lab/b -o -e backup/lab/sub/c ]; do dapple mover --once --greedy --folder backup > said 2>&1; done; disk backup
no original of lab:a remains, and no other rule applies, so movers may delete the last copies
a:A`,

	"a moved folder keeps its edit": `
$ edit data/a longer; mv data new; try 'another size' rse mark DATA new --declare-lost; try plan add new lab:all --accept --yes
1 files have another size, ...
exit 0
plan: 1 to replace, ...
exit 0
$ dapple rule wait lab:all > said 2>&1; disk backup
TRASH a:A a:longer b:B sub/c:C`,

	"files are deleted": `
$ dapple rule add lab:a 1 DISK2 > said; dapple did delete lab:a lab:a; disk backup; disk data; names lab:all; dapple did show lab:a 2> said; echo "exit $?"
TRASH a:A b:B sub/c:C
a:A b:B sub/c:C
b sub/c
exit 7
$ dapple trash restore lab:a --wait > said; dapple did attach lab:all lab:a; disk backup
a:A b:B sub/c:C
$ dapple replica delete DATA lab:b; dapple replica list lab:b --json | grep -c DATA; disk data
0
a:A b:B sub/c:C
$ echo L > data/lost; dapple add data lab:all > said 2>&1; rm data/lost; dapple replica bad DATA lab:lost --reason gone > said 2>&1
$ dapple did delete lab:lost; names lab:all; dapple verify lab:all > said; echo "exit $?"
no original of lab:lost remains, and no trash keeps a copy
a name stays in use until a mover has moved its copies to the trash, at DISK2
a b sub/c
exit 0
$ mkdir alone; echo G > alone/gone; { dapple add alone lab:alone; rm alone/gone; dapple replica bad ALONE lab:gone --reason gone; } > said 2>&1
$ dapple did delete lab:gone; echo G2 > alone/gone; try added add alone lab:alone
no original of lab:gone remains, and no trash keeps a copy
added 1 file (3 B) to lab:alone, 0 unchanged, 0 changed, 0 missing
exit 0
$ echo 'a first password' > joe; dapple account add joe; dapple account identity joe joe --new-password-file joe
$ try nothing did delete lab:b --user joe --password-file joe; disk backup
dapple: nothing was changed, because your account lacks the permission ...
exit ...
a:A b:B sub/c:C`,
}

func TestPromisesOfWhenFilesChange(t *testing.T) {
	testrun.Slow(t)
	program := sharedProgram(t)
	login := "$ export DAPPLE_URL=http://127.0.0.1:8080; DAPPLE_PASSWORD='" + testcluster.Password + "' dapple login --user " + testcluster.User + " > said"
	for name, session := range promises {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lines := parseSessions("```console\n" + login + prelude + strings.TrimPrefix(session, "\n"))
			cluster := testcluster.Start(t, 1)
			for i, printed := range play(t, program, cluster.URLs(), lines) {
				checkPrinted(t, lines[i], printed)
			}
		})
	}
}
