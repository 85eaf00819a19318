package killtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// tracedCalls are the system calls that can change a file, and the exit, which must not overtake a kill.
// A question mark allows an architecture to lack a call.
const tracedCalls = "exit_group,write,writev,pwrite64,pwritev,pwritev2,copy_file_range,sendfile,ftruncate,fallocate," +
	"openat,mkdirat,unlinkat,renameat2,linkat,symlinkat,fchmod,fchmodat,fchown,fchownat,bind," +
	"?open,?mkdir,?rmdir,?unlink,?rename,?renameat,?link,?chmod,?chown,?lchown"

// A point is the moment after a system call. It counts only the calls of one kind, so it names the same
// moment in each run, whichever thread makes the call and whatever other processes do meanwhile.
type point struct {
	kind    string // the call and its files, such as "pwrite64 n1/core.db-wal"
	ordinal int    // from 1
}

func (p point) String() string { return fmt.Sprint(p.kind, " ", p.ordinal) }

// A tracer runs one command under strace, and kills it at a point.
//
// The counter of strace's own --inject=…:signal=KILL:when=N is per thread, and Go moves goroutines between
// threads, so it cannot reach most points. Instead, the tracer counts the calls in strace's output. strace
// prints the entry of a call before it lets the call run, and its output is a pipe that holds one write.
// So no traced call begins while the tracer does not read.
type tracer struct {
	root    string // only the files below it count
	sockets bool   // writes to sockets count too, for a command that changes PostgreSQL
	target  point  // zero: the command is not killed
	// machine runs the command, and its files count too. It may be nil.
	machine lab.Namespace

	process *lab.Process
	done    chan struct{} // closed when all traced processes have exited
	killing chan struct{} // closed before the kill
	points  []point       // those that the command has reached; valid once done is closed
	died    bool          // of the kill, which another thread's exit can precede; valid after wait
}

// start runs a command line. Its temporary files go to the directory tmp in the root.
func (tr *tracer) start(t *testing.T, line ...string) {
	var ends [2]int
	must.Succeed(t, unix.Pipe2(ends[:], unix.O_DIRECT|unix.O_CLOEXEC)) // each write is a packet
	must.Get(unix.FcntlInt(uintptr(ends[0]), unix.F_SETPIPE_SZ, os.Getpagesize()))(t)
	reader, writer := os.NewFile(uintptr(ends[0]), "trace"), os.NewFile(uintptr(ends[1]), "trace")
	defer writer.Close()
	// With --output, strace would open the pipe again without O_DIRECT.
	const script = `exec strace --follow-forks --seccomp-bpf -qq --signal=none --decode-fds=path --string-limit=0 --trace=` + tracedCalls +
		` sh -c 'exec "$@" 2>&1' sh "$@" 2>&3 3>&-`
	cmd := exec.Command("sh", append([]string{"-c", script, "sh"}, line...)...)
	cmd.ExtraFiles, cmd.Env = []*os.File{writer}, append(os.Environ(), formatTempVariable(tr.root))
	tr.process, tr.done, tr.killing = lab.StartProcess(t, tr.machine, cmd), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(tr.done)
		defer reader.Close()
		tr.follow(reader)
	}()
	t.Cleanup(tr.killAll)
}

func formatTempVariable(root string) string { return "TMPDIR=" + filepath.Join(root, "tmp") }

// follow reads the trace to its end.
func (tr *tracer) follow(trace *os.File) {
	counts, packet := map[string]int{}, make([]byte, os.Getpagesize())
	for {
		n, err := trace.Read(packet)
		if err != nil {
			return
		}
		kind := tr.classifyCall(string(packet[:n]))
		if kind == "" || tr.isKilled() {
			continue
		}
		counts[kind]++
		tr.points = append(tr.points, point{kind, counts[kind]})
		if tr.points[len(tr.points)-1] == tr.target {
			// The next packet is the call's result, unless another thread is faster. strace blocks on the one after it.
			for fds := []unix.PollFd{{Fd: int32(trace.Fd()), Events: unix.POLLIN}}; fds[0].Revents == 0; {
				_, _ = unix.Poll(fds, -1) // a signal may interrupt it
			}
			close(tr.killing)
			tr.signalTracees(syscall.SIGKILL, "TracerPid")
			go tr.killAll()
		}
	}
}

var (
	callEntry  = regexp.MustCompile(`^(?:\[pid +\d+\] )?(\w+)\((.*)`)
	filePath   = regexp.MustCompile(`<(/[^>]*)>(?:, "([^/"][^"]*)")?|"(/[^"]*)"`) // a descriptor, a name relative to one, or a path
	randomName = regexp.MustCompile(`[a-zA-Z0-9]{20,}|\d+`)
	stagedFile = regexp.MustCompile(`(\.sotto-staging-N/).*`) // all files of a staging directory are of one kind
)

// classifyCall returns the kind of the call that a packet begins, or "" if it changes nothing that counts.
func (tr *tracer) classifyCall(packet string) string {
	call := callEntry.FindStringSubmatch(packet)
	if call == nil {
		return ""
	}
	name, arguments := call[1], call[2]
	if strings.HasPrefix(name, "open") && !strings.Contains(arguments, "O_CREAT") && !strings.Contains(arguments, "O_TRUNC") {
		return ""
	}
	if tr.sockets && name == "write" && strings.Contains(arguments, "<socket:") {
		return "write socket"
	}
	var files string
	for _, path := range filePath.FindAllStringSubmatch(arguments, -1) {
		file, ok := strings.CutPrefix(filepath.Join(path[1:]...), tr.root+"/")
		if ok || tr.machine != nil && slices.ContainsFunc(machineDirs, func(dir string) bool { return strings.HasPrefix(file, dir+"/") }) {
			files += " " + stagedFile.ReplaceAllString(randomName.ReplaceAllString(strings.TrimPrefix(file, "/"), "N"), "${1}N")
		}
	}
	if files == "" {
		return ""
	}
	return name + files
}

// signalTracees signals the processes whose field in /proc/PID/status names this strace.
func (tr *tracer) signalTracees(signal syscall.Signal, field string) {
	files, _ := filepath.Glob("/proc/[0-9]*/status") // the pattern is valid
	for _, file := range files {
		if status, _ := os.ReadFile(file); strings.Contains(string(status), fmt.Sprintf("\n%s:\t%d\n", field, tr.process.PID())) && !tr.process.Exited() {
			_ = syscall.Kill(must.GetOrPanic(strconv.Atoi(filepath.Base(filepath.Dir(file)))), signal) // it may have exited
		}
	}
}

// killAll repeats the kill until the trace ends, because a process may just have forked.
func (tr *tracer) killAll() {
	for {
		select {
		case <-tr.done:
			return
		case <-time.After(100 * time.Millisecond):
			tr.signalTracees(syscall.SIGKILL, "TracerPid")
		}
	}
}

// stop asks the command to shut down.
func (tr *tracer) stop() { tr.signalTracees(syscall.SIGTERM, "PPid") }

func (tr *tracer) isKilled() bool {
	select {
	case <-tr.killing:
		return true
	default:
		return false
	}
}

// wait waits for the command, which must have succeeded or died of the kill. strace ends as its command does.
func (tr *tracer) wait(t *testing.T) {
	t.Helper()
	err := tr.process.AwaitExit(t)
	<-tr.done
	if tr.died = err != nil; tr.died && (!tr.isKilled() || err.Error() != "signal: killed") {
		t.Fatalf("the command has ended with %v; killed by the test: %t", err, tr.isKilled())
	}
}

// The appender changes its thread, and so shows that the count is not per thread.
func TestTracerKillsAtExactlyItsPoint(t *testing.T) {
	const variable, writes = "KILL_APPEND_TO", 40
	if file := os.Getenv(variable); file != "" {
		f := must.Get(os.Create(file))(t)
		for range writes {
			var writer sync.WaitGroup
			writer.Go(func() {
				runtime.LockOSThread() // the thread ends with the goroutine
				_, _ = f.WriteString("x")
			})
			writer.Wait()
		}
		return
	}
	requireTracing(t)
	for _, ordinal := range []int{1, 2, 17, writes} {
		tr := tracer{root: t.TempDir(), target: point{"write file", ordinal}}
		file := filepath.Join(tr.root, "file")
		tr.start(t, "env", variable+"="+file, os.Args[0], "-test.run=^"+t.Name()+"$")
		if tr.wait(t); !tr.died || len(must.Get(os.ReadFile(file))(t)) != ordinal {
			t.Errorf("after write %d: killed: %t, with the content %s", ordinal, tr.died, must.Get(os.ReadFile(file))(t))
		}
	}
}
