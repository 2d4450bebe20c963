import JSON
import Objects

extension JSONObject {
  /// Sets an annotation of an object or a template; nil removes it.
  mutating func annotate(_ name: String, _ value: String?) {
    edit("metadata") { meta in
      meta.edit("annotations") { $0[name] = value.map(JSONValue.string) }
      if meta["annotations"] == [:] { meta["annotations"] = nil }
    }
  }
}
