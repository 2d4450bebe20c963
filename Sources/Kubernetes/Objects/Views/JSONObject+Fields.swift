import Base
import JSON

/// The conversions that the generated `ObjectView` types use. With `omitsEmpty`, writing a zero or
/// empty value removes the member, as Go's `omitempty` does.
extension JSONObject {
  subscript(string name: String, omitsEmpty omitsEmpty: Bool = true) -> String {
    @inline(never) get { self[name]?.string ?? "" }
    @inline(never) set { self[name] = omitsEmpty && newValue.isEmpty ? .none : .string(newValue) }
  }

  subscript(optionalString name: String) -> String? {
    @inline(never) get { self[name]?.string }
    @inline(never) set { self[name] = newValue.map(JSONValue.string) }
  }

  subscript(bool name: String, omitsEmpty omitsEmpty: Bool = true) -> Bool {
    @inline(never) get { self[name]?.bool ?? false }
    @inline(never) set { self[name] = omitsEmpty && !newValue ? .none : .bool(newValue) }
  }

  subscript(optionalBool name: String) -> Bool? {
    @inline(never) get { self[name]?.bool }
    @inline(never) set { self[name] = newValue.map(JSONValue.bool) }
  }

  subscript(int64 name: String, omitsEmpty omitsEmpty: Bool = true) -> Int64 {
    @inline(never) get { self[name]?.int64 ?? 0 }
    @inline(never) set { self[name] = omitsEmpty && newValue == 0 ? .none : .number(newValue) }
  }

  subscript(optionalInt64 name: String) -> Int64? {
    @inline(never) get { self[name]?.int64 }
    @inline(never) set { self[name] = newValue.map(JSONValue.number) }
  }

  subscript(int32 name: String, omitsEmpty omitsEmpty: Bool = true) -> Int64 {
    @inline(never) get { self[optionalInt32: name] ?? 0 }
    @inline(never) set { self[int64: name, omitsEmpty: omitsEmpty] = newValue }
  }

  /// Reads are clamped to 32 bits, so that sums and products of stored numbers cannot overflow.
  subscript(optionalInt32 name: String) -> Int64? {
    @inline(never) get { self[name]?.int64.map { Int64(Int32(clamping: $0)) } }
    @inline(never) set { self[optionalInt64: name] = newValue }
  }

  subscript(object name: String) -> JSONObject {
    @inline(never) get { self[name]?.object ?? JSONObject() }
    @inline(never) set { self[name] = .object(newValue) }
  }

  subscript(optionalObject name: String) -> JSONObject? {
    @inline(never) get { self[name]?.object }
    @inline(never) set { self[name] = newValue.map(JSONValue.object) }
  }

  subscript<View: ObjectView>(views name: String, omitsEmpty omitsEmpty: Bool = true) -> [View] {
    get { self[list: name].compactMap { $0.object.map { View($0) } } }
    // The setter is not specialized, because writes are rare, and a copy for each type is slow to
    // compile.
    @_semantics("optimize.sil.specialize.generic.never") @inline(never) set {
      // A key path would be instantiated on every call, because `View` is generic here.
      self[list: name, omitsEmpty: omitsEmpty] = newValue.map { .object($0.json) }
    }
  }

  subscript(strings name: String, omitsEmpty omitsEmpty: Bool = true) -> [String] {
    @inline(never) get { self[list: name].compactMap(\.string) }
    @inline(never) set { self[list: name, omitsEmpty: omitsEmpty] = newValue.map(JSONValue.string) }
  }

  subscript(integers name: String) -> [Int64] {
    @inline(never) get { self[list: name].compactMap(\.int64) }
    @inline(never) set { self[list: name] = newValue.map(JSONValue.number) }
  }

  subscript(map name: String) -> StringMap {
    @inline(never) get { StringMap(self[object: name]) }
    @inline(never) set { self[name] = newValue.isEmpty ? .none : newValue.value }
  }

  subscript(resources name: String) -> ResourceList {
    @inline(never) get { ResourceList(self[object: name]) }
    @inline(never) set { self[name] = newValue.isEmpty ? .none : newValue.value }
  }

  subscript(intOrString name: String) -> IntOrString? {
    @inline(never) get { IntOrString(json: self[name]) }
    @inline(never) set { self[name] = newValue?.json }
  }

  subscript(quantity name: String) -> Quantity? {
    @inline(never) get { Quantity(json: self[name]) }
    @inline(never) set { self[optionalString: name] = newValue?.description }
  }

  subscript(time name: String) -> WallTime? {
    @inline(never) get { self[name]?.string.flatMap(WallTime.init(rfc3339:)) }
    @inline(never) set { self[optionalString: name] = newValue?.rfc3339 }
  }

  subscript(microTime name: String) -> WallTime? {
    @inline(never) get { self[time: name] }
    @inline(never) set { self[optionalString: name] = newValue?.rfc3339Micro }
  }

  private subscript(list name: String, omitsEmpty omitsEmpty: Bool = true) -> [JSONValue] {
    @inline(never) get { self[name]?.array ?? [] }
    @inline(never) set { self[name] = omitsEmpty && newValue.isEmpty ? .none : .array(newValue) }
  }
}
