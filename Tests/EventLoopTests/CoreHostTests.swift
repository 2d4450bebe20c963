import Base
import Linux
import Testing

@testable import EventLoop

/// A core that echoes each word, and emits "time" when a requested wait has elapsed.
private struct Echo: Core {
  enum Event: CoreEvent { case word(String), wait(Duration), tick }
  enum Effect { case emit(String), wake(at: Instant) }

  private var due: Instant?

  mutating func step(_ events: [Event], at moment: ClockReading, into effects: inout [Effect]) {
    for event in events {
      switch event {
      case .word(let word): effects.append(.emit(word))
      case .wait(let duration):
        let end = moment.instant + duration
        due = min(due ?? end, end)
      case .tick: break
      }
    }
    if let due, due <= moment.instant {
      self.due = nil
      effects.append(.emit("time"))
    }
    if let due { effects.append(.wake(at: due)) }
  }
}

@Suite struct `A state machine on an event loop` {
  @Test func `a state machine runs once per loop iteration, and at its requested time`() throws {
    let loop = try EventLoop()
    let host = CoreHost(Echo(), on: loop)
    var emitted: [String] = []
    var steps = 0
    host.onStep = { _ in steps += 1 }
    host.setEffectHandler { [unowned host] effect in
      switch effect {
      case .emit(let word): emitted.append(word)
      case .wake(let due): host.scheduleTick(at: due)
      }
    }
    let began = Machine.now()
    for event in [Echo.Event.word("one"), .wait(.milliseconds(40)), .word("two")] {
      host.enqueue(event)
    }
    #expect(emitted.isEmpty, "nothing happens within `take`")
    #expect(loop.run(atMost: .seconds(10)) { emitted.count == 3 })
    #expect(emitted == ["one", "two", "time"])
    #expect(steps == 2)
    #expect(Machine.now() - began >= .milliseconds(40))
  }

  @Test func `a state machine is woken at the earliest requested time, unless closed`() throws {
    let loop = try EventLoop()
    let host = CoreHost(Echo(), on: loop)
    var emitted: [String] = []
    host.setEffectHandler { [unowned host] effect in
      switch effect {
      case .emit(let word):
        emitted.append(word)
        // An event that an effect causes is processed after it, in the same loop iteration.
        if word == "again" { host.enqueue(.word("answer")) }
      case .wake(let due): host.scheduleTick(at: due)
      }
    }
    host.enqueue(.wait(.seconds(60)))
    host.enqueue(.word("again"))
    host.enqueue(.word("last"))
    #expect(loop.run(atMost: .seconds(10)) { emitted.count == 3 })
    #expect(emitted == ["again", "last", "answer"])
    host.enqueue(.wait(.milliseconds(5)))
    #expect(loop.run(atMost: .seconds(10)) { emitted.count == 4 })
    host.enqueue(.wait(.milliseconds(1)))
    #expect(loop.run(atMost: .milliseconds(1)) { false } == false)
    host.close()
    host.enqueue(.word("late"))
    _ = loop.run(atMost: .milliseconds(30)) { false }
    #expect(!emitted.contains("late") && loop.timerCount == 0)
  }
}
