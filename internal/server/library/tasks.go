package library

import (
	"context"
	"sync"
	"time"

	"gpcs/internal/auth"
)

// Limits on stored tasks. They are needed because a client may never fetch a result.
const (
	taskRetention = time.Minute // how long a finished task is kept
	MaxTasks      = 256         // further tasks are refused while this many are running
)

// The states of a task.
const (
	taskExecuted = "EXECUTED"
	taskFinished = "FINISHED"
)

// The values of task_finish_type in addition to those of Outcome.
const (
	finishNone = "UNFINISHED"
	finishKill = "KILL"
)

// TaskCommand is the command of a task, as API v2 sends it.
type TaskCommand struct {
	Name    string      `json:"command_name"`
	Params  any         `json:"params"`
	Options TaskOptions `json:"options"`
}

// TaskOptions are the options of a TaskCommand.
type TaskOptions struct {
	Timeout *int      `json:"request_timeout"`
	User    *string   `json:"effective_username"`
	Groups  *[]string `json:"effective_groups"`
}

// TaskStatus is the state of a task, as API v2 reports it.
type TaskStatus struct {
	Ident   string      `json:"task_ident"`
	Command TaskCommand `json:"command"`
	Reports []Report    `json:"reports"`
	State   string      `json:"state"`
	Finish  string      `json:"task_finish_type"`
	Killed  *string     `json:"kill_reason"`
	Result  any         `json:"result"`
}

// Task is a command that runs in the background.
type Task struct {
	owner      string
	status     TaskStatus
	finishedAt time.Time // zero while the task is running
	done       chan struct{}
	cancel     context.CancelFunc
}

// ID returns the identifier of the task.
func (task *Task) ID() string { return task.status.Ident }

// Done returns a channel that is closed when the task has finished.
func (task *Task) Done() <-chan struct{} { return task.done }

// Tasks holds the tasks of a server. The zero value is ready to use, and the methods are safe for concurrent use.
type Tasks struct {
	mu      sync.Mutex
	all     map[string]*Task
	closed  bool
	running sync.WaitGroup
}

// Start creates a task for user u and calls run in a new goroutine. It returns false if MaxTasks tasks are running or
// Stop has been called.
func (t *Tasks) Start(u auth.User, command TaskCommand, now time.Time, run func(context.Context, func(Report)) Outcome) (*Task, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.prune(now)
	if t.closed || len(t.all) >= MaxTasks {
		return nil, false
	}
	if t.all == nil {
		t.all = map[string]*Task{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	task := &Task{owner: u.Name, done: make(chan struct{}), cancel: cancel,
		status: TaskStatus{Ident: auth.NewUUID(), Command: command, Reports: []Report{}, State: taskExecuted, Finish: finishNone}}
	t.all[task.status.Ident] = task
	t.running.Go(func() {
		defer cancel()
		t.finish(task, run(ctx, func(r Report) { t.addReport(task, r) }))
	})
	return task, true
}

// addReport appends a report to a running task.
func (t *Tasks) addReport(task *Task, r Report) {
	t.mu.Lock()
	defer t.mu.Unlock()
	task.status.Reports = append(task.status.Reports, r)
}

// prune deletes the tasks that finished more than taskRetention ago. If the table is still full, it also deletes the
// task that finished first. The caller must hold t.mu.
func (t *Tasks) prune(now time.Time) {
	oldest := ""
	for id, task := range t.all {
		switch {
		case task.finishedAt.IsZero():
		case now.Sub(task.finishedAt) > taskRetention:
			delete(t.all, id)
		case oldest == "" || task.finishedAt.Before(t.all[oldest].finishedAt):
			oldest = id
		}
	}
	if len(t.all) >= MaxTasks {
		delete(t.all, oldest)
	}
}

func (t *Tasks) finish(task *Task, o Outcome) {
	t.mu.Lock()
	defer t.mu.Unlock()
	task.status.State, task.finishedAt = taskFinished, time.Now()
	if task.status.Killed == nil {
		task.status.Finish, task.status.Reports, task.status.Result = o.Finish, o.Reports, o.Result
	} else {
		task.status.Finish = finishKill
	}
	close(task.done)
}

// Find returns the current status of a task. It reports false if the task does not exist or u is not its owner.
func (t *Tasks) Find(u auth.User, id string) (TaskStatus, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	task := t.all[id]
	if task == nil || task.owner != u.Name {
		return TaskStatus{}, false
	}
	return task.status, true
}

// Kill cancels a task. A finished task is only marked as killed. Kill reports false if the task does not exist or u is
// not its owner.
func (t *Tasks) Kill(u auth.User, id string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	task := t.all[id]
	if task == nil || task.owner != u.Name {
		return false
	}
	reason := "USER"
	task.status.Killed = &reason
	task.cancel()
	return true
}

// Stop cancels all tasks, waits for them, and refuses new ones.
func (t *Tasks) Stop() {
	t.mu.Lock()
	t.closed = true
	for _, task := range t.all {
		task.cancel()
	}
	t.mu.Unlock()
	t.running.Wait()
}
