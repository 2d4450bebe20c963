import Base
import Linux
import Synchronization
import Testing

@testable import EventLoop

@Suite struct `The event loop` {
  private func finishes(_ loop: EventLoop, _ isDone: () -> Bool) -> Bool {
    loop.run(atMost: .seconds(10), until: isDone)
  }

  @Test func `timers fire in deadline order, and equal deadlines in scheduling order`() throws {
    let loop = try EventLoop()
    var fired: [Int] = []
    loop.schedule(after: .milliseconds(30)) { fired.append(3) }
    loop.schedule(after: .milliseconds(10)) { fired.append(1) }
    loop.schedule(after: .milliseconds(20)) { fired.append(2) }
    #expect(finishes(loop) { fired.count == 3 })
    #expect(fired == [1, 2, 3])

    var queue = TimerQueue()
    let deadline = Instant(nanoseconds: 5)
    for number in 0..<100 { _ = queue.add(deadline) { fired.append(number) } }
    fired = []
    while let body = queue.popDueCallback(deadline) { body.run() }
    #expect(fired == Array(0..<100))
  }

  @Test func `a timer does not fire early, or after it is cancelled`() throws {
    let loop = try EventLoop()
    var firedAt: Instant?
    var hasCancelledTimerFired = false
    let start = Machine.now()
    let cancelled = loop.schedule(after: .milliseconds(5)) { hasCancelledTimerFired = true }
    loop.schedule(after: .milliseconds(20)) { firedAt = Machine.now() }
    #expect(loop.cancel(cancelled))
    #expect(!loop.cancel(cancelled))
    #expect(finishes(loop) { firedAt != nil })
    #expect(!hasCancelledTimerFired)
    if let firedAt { #expect(firedAt - start >= .milliseconds(20)) }
    #expect(loop.timerCount == 0)
  }

  @Test func `cancelled timers do not accumulate in the heap`() {
    var queue = TimerQueue()
    var fired: [Int] = []
    let kept = queue.add(Instant(nanoseconds: 1_000_000)) { fired.append(1) }
    for number in 0..<100_000 {
      let timer = queue.add(Instant(nanoseconds: Int64(number))) { fired.append(2) }
      let wasSet = queue.remove(timer)
      #expect(wasSet)
    }
    #expect(queue.count == 1)
    #expect(queue.entryCount <= 65)
    let next = queue.nextDeadline
    #expect(next == Instant(nanoseconds: 1_000_000))
    queue.popDueCallback(Instant(nanoseconds: 1_000_000))?.run()
    #expect(fired == [1])
    let isStillSet = queue.remove(kept)
    #expect(!isStillSet)
  }

  @Test func `a repeating timer keeps its rate, and stops when it is cancelled`() throws {
    let loop = try EventLoop()
    var count = 0
    let start = Machine.now()
    let timer = loop.scheduleRepeating(every: .milliseconds(5)) { count += 1 }
    #expect(finishes(loop) { count == 10 })
    #expect(Machine.now() - start >= .milliseconds(50))
    timer.cancel()
    #expect(loop.timerCount == 0)
  }

  @Test func `a timer with a tolerance runs only when another event wakes the loop`() throws {
    let loop = try EventLoop()
    var count = 0
    let timer = loop.scheduleRepeating(every: .nanoseconds(1), tolerance: .seconds(3600)) {
      count += 1
    }
    var hasWoken = false
    loop.schedule(after: .milliseconds(5)) { hasWoken = true }
    #expect(finishes(loop) { hasWoken })
    #expect(count >= 1 && count <= Int(loop.iterationCount))
    timer.tolerance = .zero
    #expect(finishes(loop) { count >= 10 })
    timer.cancel()
    timer.tolerance = .seconds(1)
    #expect(loop.timerCount == 0)
  }

  @Test func `the phases of a loop iteration run in order`() throws {
    let loop = try EventLoop()
    var events: [String] = []
    loop.onEveryIterationEnd { if loop.iterationCount == 1 { events.append("hook 1") } }
    loop.onEveryIterationEnd {
      if loop.iterationCount == 1 {
        events.append("hook 2")
        loop.atIterationEnd { events.append("work of a hook") }
      }
    }
    loop.submitLocally {
      events.append("submitted")
      loop.atIterationEnd {
        events.append("turn end")
        loop.atIterationEnd { events.append("turn end's own") }
      }
    }
    #expect(finishes(loop) { loop.iterationCount == 1 })
    #expect(
      events == [
        "submitted", "hook 1", "hook 2", "turn end", "work of a hook", "turn end's own",
      ])
  }

  @Test func `work submitted by other threads runs once, in each thread's order`() throws {
    let loop = try EventLoop()
    let received = Shared<[Int: [Int]]>([:])
    for thread in 0..<4 {
      try Thread.start(name: "sender") {
        for number in 0..<5000 {
          loop.submit { received.change { $0[thread, default: []].append(number) } }
        }
      }
    }
    #expect(
      finishes(loop) { received.change { $0.values.reduce(0) { $0 + $1.count } } == 20_000 })
    for thread in 0..<4 { #expect(received.change { $0[thread] } == Array(0..<5000)) }
  }

  @Test func `a sleeping loop wakes up when another thread submits work`() throws {
    let loop = try EventLoop()
    let isOnLoop = Shared<Bool?>(nil)
    try Thread.start(name: "sender") {
      let isHere = loop.isOnLoop
      loop.submit { isOnLoop.change { $0 = !isHere && loop.isOnLoop } }
    }
    // The only timer is the test's own timeout.
    #expect(finishes(loop) { isOnLoop.change { $0 } != nil })
    #expect(isOnLoop.change { $0 } == true)
  }

  @Test func `work that endlessly submits more work does not starve timers and descriptors`() throws
  {
    let loop = try EventLoop()
    var isRunning = true
    var rounds = 0
    func resubmit() {
      rounds += 1
      if isRunning { loop.submitLocally { resubmit() } }
    }
    resubmit()
    var hasFired = false
    loop.schedule(after: .milliseconds(10)) { hasFired = true }
    #expect(finishes(loop) { hasFired })
    isRunning = false
    #expect(rounds > 16)
  }

  @Test func `another thread can stop the loop, which can then run again`() throws {
    let loop = try EventLoop()
    try Thread.start(name: "stopper") { loop.stop() }
    loop.run()
    var isDone = false
    loop.submitLocally { isDone = true }
    #expect(finishes(loop) { isDone })
  }

  @Test func `using the loop from another thread traps`() async {
    await #expect(processExitsWith: .failure) {
      let loop = try EventLoop()
      let isDone = Shared(false)
      try Thread.start(name: "intruder") {
        loop.schedule(after: .seconds(1)) {}
        isDone.change { $0 = true }
      }
      while !isDone.change({ $0 }) {}
    }
  }

  @Test func `a readable descriptor is reported repeatedly until it is read`() throws {
    let loop = try EventLoop()
    let pipe = try Pipe()
    try pipe.writer.write("x")
    let source = CountingSource()
    try loop.register(pipe.reader.rawValue, .readable, source)
    #expect(finishes(loop) { source.count == 3 })
    loop.updateInterest(pipe.reader.rawValue, [])
    let before = source.count
    #expect(!loop.run(atMost: .milliseconds(50)) { source.count > before })
    loop.deregister(pipe.reader.rawValue)
  }

  @Test func `signals to the loop's thread are delivered as events`() throws {
    let loop = try EventLoop()
    var received: [Signal] = []
    let source = try SignalSource([.user1, .user2], loop: loop) { received.append($0) }
    Signal.user1.raise()
    Signal.user2.raise()
    #expect(finishes(loop) { received.count == 2 })
    #expect(received == [.user1, .user2])
    source.close()
  }

  @Test func `the exit of a process is delivered as an event`() throws {
    let loop = try EventLoop()
    let process = try Process.spawn(ProcessSpecification("/bin/sleep", ["100"]))
    var hasExited = false
    let watcher = try ProcessWatcher(pid: process.pid, loop: loop) { hasExited = true }
    #expect(!loop.run(atMost: .milliseconds(20)) { hasExited })
    try watcher.signal(.kill)
    #expect(finishes(loop) { hasExited })
    #expect(try process.wait() == .killed(.kill))
  }

  @Test func `a child's output is delivered in chunks, followed by end of file`() throws {
    let loop = try EventLoop()
    let pipe = try Pipe()
    var specification = ProcessSpecification("/bin/sh", ["-c", "echo one; echo two"])
    specification.descriptors = [nil, pipe.writer.rawValue, nil]
    let process = try Process.spawn(specification)
    var output = ByteBuffer()
    var hasExited = false
    _ = try ReadSource(pipe.takeReader(), loop: loop) { part in
      guard case .success(let bytes) = part else { return }
      output.write(bytes)
      hasExited = bytes.isEmpty
    }
    #expect(finishes(loop) { hasExited })
    #expect(output.bytes == "one\ntwo\n")
    #expect(try process.wait() == .exited(code: 0))
  }

  @Test func `offloaded work runs on a worker thread, and completes on the loop`() throws {
    let loop = try EventLoop()
    let pool = try WorkerPool(threads: 3)
    var results: [Int] = []
    var wrongThreads = 0
    for number in 0..<200 {
      loop.runInBackground(to: pool) {
        (number * 2, loop.isOnLoop)
      } completion: { value, wasOnLoop in
        if wasOnLoop || !loop.isOnLoop { wrongThreads += 1 }
        results.append(value)
      }
    }
    #expect(finishes(loop) { results.count == 200 })
    #expect(results.sorted() == (0..<200).map { $0 * 2 })
    #expect(wrongThreads == 0)
  }

  @Test func `async code runs to completion on the loop's thread`() throws {
    let loop = try EventLoop()
    let value = try loop.runBlocking {
      var sum = 0
      for number in 0..<1000 {
        loop.preconditionOnLoop()
        await Task.yield()
        sum += number
      }
      return sum
    }
    #expect(value == 499_500)
    #expect(throws: Errno.exists) { try loop.runBlocking { throw Errno.exists } }
  }

  @Test func `an actor can use the loop as its executor`() throws {
    let loop = try EventLoop()
    let actor = LoopActor(loop)
    let count = try loop.runBlocking {
      for _ in 0..<100 { await actor.increment() }
      return await actor.count
    }
    #expect(count == 100)
  }
}

private final class CountingSource: EventSource {
  var count = 0
  func handleReadiness(_ readiness: Epoll.Readiness) { count += 1 }
}

private actor LoopActor {
  private let loop: EventLoop
  var count = 0

  init(_ loop: EventLoop) {
    self.loop = loop
  }

  nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  func increment() {
    loop.preconditionOnLoop()
    count += 1
  }
}

/// A value that threads share.
final class Shared<Value: Sendable>: Sendable {
  private let value: Mutex<Value>

  init(_ value: Value) {
    self.value = Mutex(value)
  }

  func change<Result: Sendable>(_ body: (inout Value) -> Result) -> Result {
    value.withLock { value in body(&value) }
  }
}
