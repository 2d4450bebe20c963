import Base

extension FunctionLibrary {
  public static let devices: FunctionLibrary = {
    var library = FunctionLibrary.kubernetes
    library.hasBindings = true
    return library
  }()

  /// The library for the expressions of a MutatingAdmissionPolicy.
  public static let mutation: FunctionLibrary = {
    var library = FunctionLibrary.admission
    library.structures = ["Object", "JSONPatch"]
    library.addFunction("jsonpatch.escapeKey", [.string], .string, cost: traversalCost) {
      Value($0.stringValue(0).replacing(bytes: "~", with: "~0").replacing(bytes: "/", with: "~1"))
    }
    return library
  }()
}
