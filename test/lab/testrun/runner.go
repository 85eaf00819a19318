package main

import (
	"bytes"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

// runner runs a plan and collects its results.
type runner struct {
	out      io.Writer
	slots    int
	isolated bool
	journal  *journal // nil if the run cannot be continued

	copyOnce sync.Once
	copy     *treeCopy // nil until a job needs it
	copyErr  error

	mu          sync.Mutex
	results     []result
	measured    durations // of the jobs that ran whole and passed; nil: they are not measured
	ended, jobs int
	failed      bool
	aborted     bool // a required job has failed
}

// listPlan prints the jobs, with an empty line after each stage.
func (r *runner) listPlan(stages plan) {
	for _, stage := range stages {
		for _, j := range stage {
			note := ""
			if _, _, done := r.journal.findPassed(j); done {
				note = " (passed)"
			} else if j.slots == alone {
				note = " (alone)"
			}
			fmt.Fprintln(r.out, j.name+note)
		}
		if len(stage) > 0 {
			fmt.Fprintln(r.out)
		}
	}
}

// runPlan reports whether every job has passed.
func (r *runner) runPlan(stages plan) bool {
	started := time.Now()
	r.jobs = len(slices.Concat(stages...))
	var progress sync.WaitGroup
	done := make(chan struct{})
	progress.Go(func() { r.printProgress(started, done) })
	for _, stage := range stages {
		if !r.aborted {
			scheduleJobs(stage, r.slots, r.runJob)
		}
	}
	close(done)
	progress.Wait()
	if r.copy != nil {
		if err := r.copy.remove(); err != nil {
			fmt.Fprintln(r.out, "testrun:", err)
		}
	}
	fmt.Fprintf(r.out, "Total time: %s\n", formatDuration(time.Since(started)))
	return !r.failed
}

// printProgress prints a line after two minutes in which no job has ended.
func (r *runner) printProgress(started time.Time, done <-chan struct{}) {
	ticker := time.NewTicker(2 * time.Minute)
	defer ticker.Stop()
	for ended := 0; ; {
		select {
		case <-done:
			return
		case <-ticker.C:
		}
		r.mu.Lock()
		if r.ended == ended {
			fmt.Fprintf(r.out, "... %d results after %s\n", len(r.results), formatDuration(time.Since(started)))
		}
		ended = r.ended
		r.mu.Unlock()
	}
}

// scheduleJobs starts each job, in order, as soon as enough slots are free, and waits for all.
func scheduleJobs(jobs []job, slots int, run func(job)) {
	used := make(chan struct{}, slots)
	var running sync.WaitGroup
	for _, j := range jobs {
		needed := min(j.slots, slots)
		for range needed {
			used <- struct{}{}
		}
		running.Go(func() {
			run(j)
			for range needed {
				<-used
			}
		})
	}
	running.Wait()
}

func (r *runner) runJob(j job) {
	earlier, passedTests, done := r.journal.findPassed(j)
	r.mu.Lock()
	r.results = append(r.results, earlier...)
	if done {
		r.ended++
	}
	r.mu.Unlock()
	if done {
		return
	}

	hasFailedTest := false
	record := func(res result) {
		hasFailedTest = hasFailedTest || res.Outcome == fail
		r.mu.Lock()
		defer r.mu.Unlock()
		r.results = append(r.results, res)
		r.journal.record(j, res)
	}
	line := j.buildCommandLine(r.isolated, passedTests)
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = j.buildEnvironment()
	cmd.WaitDelay = 10 * time.Second // a process that the job leaves behind must not hold up the run
	run := j.runProgram
	if j.packages != nil {
		run = j.runGoTest
	}
	var output bytes.Buffer
	started := time.Now()
	err := r.selectDirectory(j, cmd)
	if err == nil {
		err = run(cmd, &output, record)
	}
	elapsed := time.Since(started)

	outcome, verdict := pass, "ok  "
	if err != nil || hasFailedTest {
		outcome, verdict = fail, "FAIL"
	}
	if err != nil && !hasFailedTest { // such as a linter or the compiler
		fmt.Fprintf(&output, "%s: %v\n", strings.Join(line, " "), err)
		record(result{Outcome: fail, Unit: j.name, Test: outsideTests})
	}
	record(result{Outcome: outcome, Unit: j.name, Test: wholeJob, Seconds: elapsed.Seconds()})

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.measured != nil && outcome == pass && !j.required && len(passedTests) == 0 {
		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		r.measured[j.name] = duration{wall: int(elapsed.Seconds()) + 1, cpu: int(cpu.Seconds())}
	}
	r.ended++
	r.failed = r.failed || outcome == fail
	r.aborted = r.aborted || outcome == fail && j.required
	fmt.Fprintf(r.out, "%s%s %6s  %s (%d of %d)\n", output.String(), verdict, formatDuration(elapsed), j.name, r.ended, r.jobs)
}

// selectDirectory copies the checkout for the first job that runs in the copy.
func (r *runner) selectDirectory(j job, cmd *exec.Cmd) error {
	if !j.copied {
		return nil
	}
	if r.copyOnce.Do(func() { r.copy, r.copyErr = copyCheckout() }); r.copyErr != nil {
		return r.copyErr
	}
	cmd.Dir, cmd.Env = r.copy.dir, append(cmd.Env, "PWD="+r.copy.dir)
	return nil
}

// formatDuration returns minutes:seconds.
func formatDuration(d time.Duration) string {
	seconds := int(d.Round(time.Second).Seconds())
	return fmt.Sprintf("%d:%02d", seconds/60, seconds%60)
}
