/// Keeps a large value on the heap, so that whatever holds it stays cheap to copy. Each change
/// makes the whole value anew: this suits one that is replaced, and not one that is edited.
@propertyWrapper
enum Indirect<Value: Sendable>: Sendable {
  indirect case held(Value)

  init(wrappedValue: Value) {
    self = .held(wrappedValue)
  }

  var wrappedValue: Value {
    get {
      switch self {
      case .held(let value): value
      }
    }
    set { self = .held(newValue) }
  }
}
