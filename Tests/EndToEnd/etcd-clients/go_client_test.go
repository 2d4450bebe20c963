// Tests of etcd's Go client library against a running store. Each test's keys start with its name.
package client

import (
	"context"
	"flag"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
)

var (
	endpoints = flag.String("endpoints", "", "the members' client URLs")
	user      = flag.String("user", "", "a user who is limited to the prefix Test")
	password  = flag.String("password", "", "the user's password")
	ctx       = context.Background()
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func config(member int) clientv3.Config {
	urls := strings.Split(*endpoints, ",")
	return clientv3.Config{Endpoints: []string{urls[member%len(urls)]}, DialTimeout: time.Minute,
		Username: *user, Password: *password}
}

func connect(t *testing.T, member int) *clientv3.Client {
	client := must(clientv3.New(config(member)))
	t.Cleanup(func() { client.Close() })
	return client
}

func session(t *testing.T, member int) *concurrency.Session {
	return must(concurrency.NewSession(connect(t, member)))
}

func value(client *clientv3.Client, key string) string {
	for _, kv := range must(client.Get(ctx, key)).Kvs {
		return string(kv.Value)
	}
	return ""
}

// contend starts a call that must block, and returns its result's channel once it is the second contender.
func contend(t *testing.T, call func() error) chan error {
	client, result := connect(t, 0), make(chan error, 1)
	revision := must(client.Get(ctx, t.Name())).Header.Revision
	changes := client.Watch(ctx, t.Name()+"/", clientv3.WithPrefix(), clientv3.WithRev(revision+1))
	go func() { result <- call() }()
	equal(t, (<-changes).Events[0].IsCreate(), true)
	select {
	case err := <-result:
		t.Fatalf("the call did not block: %v", err)
	case <-time.After(300 * time.Millisecond):
	}
	return result
}

func inParallel(count int, body func(index int)) {
	var group sync.WaitGroup
	for index := 0; index < count; index++ {
		group.Add(1)
		go func(index int) { defer group.Done(); body(index) }(index)
	}
	group.Wait()
}

func TestKeys(t *testing.T) {
	client, key := connect(t, 0), t.Name()
	first := must(client.Put(ctx, key, "one")).Header.Revision
	equal(t, string(must(client.Put(ctx, key, "two", clientv3.WithPrevKV())).PrevKv.Value), "one")
	equal(t, string(must(client.Get(ctx, key, clientv3.WithRev(first))).Kvs[0].Value), "one")
	for _, want := range []bool{true, false} {
		txn := client.Txn(ctx).If(clientv3.Compare(clientv3.Value(key), "=", "two")).Then(clientv3.OpPut(key, "three"))
		equal(t, must(txn.Commit()).Succeeded, want)
	}
	equal(t, value(connect(t, 1), key), "three")
	_, err := client.Get(ctx, key, clientv3.WithRev(first+1000))
	equal(t, err, rpctypes.ErrFutureRev)
	equal(t, must(client.Delete(ctx, key, clientv3.WithPrefix())).Deleted, int64(1))
}

func TestCredentials(t *testing.T) {
	wrong := config(0)
	wrong.Username, wrong.Password = "root", "wrong"
	client, loginError := clientv3.New(wrong)
	_, putError := connect(t, 0).Put(ctx, "outside the prefix", "v")
	if *user == "" {
		// The library ignores credentials while authentication is disabled.
		equal(t, []error{loginError, putError}, []error{nil, nil})
		must(client.Put(ctx, t.Name(), "v"))
		return
	}
	equal(t, []error{loginError, putError}, []error{rpctypes.ErrAuthFailed, rpctypes.ErrPermissionDenied})

	// A password change invalidates the token. The library then authenticates again.
	client = connect(t, 0)
	must(client.Put(ctx, t.Name(), "before"))
	wrong.Password = "root"
	must(must(clientv3.New(wrong)).UserChangePassword(ctx, *user, *password))
	equal(t, value(client, t.Name()), "before")
}

func TestWatchAndLease(t *testing.T) {
	client, key := connect(t, 0), t.Name()
	kept, expiring := must(client.Grant(ctx, 4)).ID, must(client.Grant(ctx, 6)).ID
	renewals := must(client.KeepAlive(ctx, kept))
	first := must(client.Put(ctx, key+"/kept", "v", clientv3.WithLease(kept))).Header.Revision
	must(client.Put(ctx, key+"/expiring", "v", clientv3.WithLease(expiring)))
	equal(t, (<-renewals).TTL, int64(4))
	var events []string
	for response := range connect(t, 1).Watch(ctx, key, clientv3.WithPrefix(), clientv3.WithRev(first)) {
		for _, event := range response.Events {
			events = append(events, event.Type.String()+" "+strings.TrimPrefix(string(event.Kv.Key), key))
		}
		if len(events) >= 3 {
			break
		}
	}
	equal(t, events, []string{"PUT /kept", "PUT /expiring", "DELETE /expiring"})
	equal(t, must(client.TimeToLive(ctx, kept, clientv3.WithAttachedKeys())).Keys, [][]byte{[]byte(key + "/kept")})
	must(client.Revoke(ctx, kept))
	equal(t, value(client, key+"/kept"), "")
}

// Half of the contenders use Mutex and half the Lock service. Each increments a counter without a transaction.
func TestMutexAndLockServiceUnderContention(t *testing.T) {
	counter := t.Name() + "-counter"
	inParallel(6, func(index int) {
		own := session(t, index)
		mutex, service := concurrency.NewMutex(own, t.Name()), v3lockpb.NewLockClient(own.Client().ActiveConnection())
		increment := func() { must(own.Client().Put(ctx, counter, value(own.Client(), counter)+"x")) }
		for round := 0; round < 10; round++ {
			if index%2 == 0 {
				check(mutex.Lock(ctx))
				increment()
				check(mutex.Unlock(ctx))
				continue
			}
			held := must(service.Lock(ctx, &v3lockpb.LockRequest{Name: []byte(t.Name()), Lease: int64(own.Lease())}))
			increment()
			must(service.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}))
		}
	})
	equal(t, len(value(connect(t, 0), counter)), 60)
}

func TestMutexAndLockServiceWaitForEachOther(t *testing.T) {
	one, other := session(t, 1), session(t, 2)
	mutex := concurrency.NewMutex(one, t.Name())
	check(mutex.Lock(ctx))
	waiting := contend(t, func() error {
		request := &v3lockpb.LockRequest{Name: []byte(t.Name()), Lease: int64(other.Lease())}
		_, err := v3lockpb.NewLockClient(other.Client().ActiveConnection()).Lock(ctx, request)
		return err
	})
	check(mutex.Unlock(ctx))
	check(<-waiting)
	waiting = contend(t, func() error { return mutex.Lock(ctx) })
	check(other.Close())
	check(<-waiting)
	equal(t, must(one.Client().Txn(ctx).If(mutex.IsOwner()).Commit()).Succeeded, true)
}

func TestElection(t *testing.T) {
	one, other := concurrency.NewElection(session(t, 0), t.Name()), concurrency.NewElection(session(t, 1), t.Name())
	observer := concurrency.NewElection(session(t, 2), t.Name())
	_, err := observer.Leader(ctx)
	equal(t, err, concurrency.ErrElectionNoLeader)
	leaders := observer.Observe(ctx)
	check(one.Campaign(ctx, "one"))
	equal(t, string((<-leaders).Kvs[0].Value), "one")
	waiting := contend(t, func() error { return other.Campaign(ctx, "other") })
	check(one.Proclaim(ctx, "still one"))
	equal(t, string((<-leaders).Kvs[0].Value), "still one")
	check(one.Resign(ctx))
	check(<-waiting)
	equal(t, string((<-leaders).Kvs[0].Value), "other")
	equal(t, one.Proclaim(ctx, "too late"), concurrency.ErrElectionNotLeader)
}

func TestSTM(t *testing.T) {
	from, to := t.Name()+"/from", t.Name()+"/to"
	add := func(stm concurrency.STM, key string, amount int) {
		balance, _ := strconv.Atoi(stm.Get(key))
		stm.Put(key, strconv.Itoa(balance+amount))
	}
	levels := []concurrency.Isolation{concurrency.SerializableSnapshot, concurrency.Serializable, concurrency.RepeatableReads}
	inParallel(6, func(index int) {
		client := connect(t, index)
		for round := 0; round < 10; round++ {
			must(concurrency.NewSTM(client, func(stm concurrency.STM) error {
				add(stm, from, -1)
				add(stm, to, 1)
				return nil
			}, concurrency.WithIsolation(levels[index/2])))
		}
	})
	client := connect(t, 0)
	equal(t, []string{value(client, from), value(client, to)}, []string{"-60", "60"})
}

func TestMemberList(t *testing.T) {
	client := connect(t, 0)
	check(client.Sync(ctx))
	equal(t, len(client.Endpoints()), 3)
}
