import Base
import EtcdAPI
import EventLoop

/// What a client hears on its loop for one task that waits for it elsewhere.
///
/// `Producer` says how the call or watch behind it begins and ends; both run on the loop, the end at
/// most once and only behind the beginning.
final class Inbox<Element: Sendable>: Sendable {
  private let loop: EventLoop
  private let state: LoopBound<State>

  struct Producer {
    var start: (Inbox) -> Void
    var cancel: () -> Void
    /// Called with true where elements gather faster than they are read, then with false.
    var setPaused: (Bool) -> Void = { _ in }
  }

  private struct State {
    let producer: Producer
    var hasStarted = false
    var isPaused = false
    var elements = Deque<Element>()
    /// Behind the last element.
    var terminalError: StoreError?
    var reader: ((Result<Element, StoreError>) -> Void)?
  }

  init(on loop: EventLoop, _ producer: sending @escaping () -> Producer) {
    self.loop = loop
    state = LoopBound(on: loop) { State(producer: producer()) }
  }

  // MARK: - The task

  /// The next element; begins what brings it with the first one. A cancelled task ends it for good
  /// and gets `cancelled`.
  func next() async throws(StoreError) -> Element {
    let result: Result<Element, StoreError> = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        loop.submit { [self] in read { continuation.resume(returning: $0) } }
      }
    } onCancel: {
      cancel()
    }
    return try result.get()
  }

  /// Ends it for whoever still waits. Any thread.
  func cancel() {
    loop.submit { [self] in
      guard state.value.terminalError == nil else { return }
      if state.value.hasStarted { state.value.producer.cancel() }
      finish(.cancelled)
    }
  }

  // MARK: - The loop

  private func read(_ reader: @escaping (Result<Element, StoreError>) -> Void) {
    if let element = state.value.elements.popFirst() {
      if state.value.isPaused, state.value.elements.count <= Bounds.elements / 4 {
        setPaused(false)
      }
      return reader(.success(element))
    }
    if let terminalError = state.value.terminalError { return reader(.failure(terminalError)) }
    precondition(state.value.reader == nil, "one task waits at a time")
    state.value.reader = reader
    if state.value.hasStarted { return }
    state.value.hasStarted = true
    state.value.producer.start(self)
  }

  /// Hands on an element, or the end.
  func deliver(_ result: Result<Element, StoreError>) {
    switch result {
    case .success(let element): add(element)
    case .failure(let error): finish(error)
    }
  }

  private func add(_ element: Element) {
    if let reader = state.value.reader.take() { return reader(.success(element)) }
    state.value.elements.append(element)
    // Again and again: a watch that goes on over another connection is not held back there yet.
    if state.value.elements.count.isMultiple(of: Bounds.elements) { setPaused(true) }
  }

  private func finish(_ error: StoreError) {
    if state.value.terminalError == nil { state.value.terminalError = error }
    state.value.reader.take()?(.failure(error))
  }

  private func setPaused(_ isPaused: Bool) {
    state.value.isPaused = isPaused
    state.value.producer.setPaused(isPaused)
  }
}

private enum Bounds {
  /// Elements kept for a reader that does not keep up, before the member is held back.
  static let elements = 256
}
