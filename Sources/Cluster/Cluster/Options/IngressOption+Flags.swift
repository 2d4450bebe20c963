import Base
import ClusterCore
import ObjectRules
import Objects

extension IngressOption {
  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "ingress", .text,
      help: "nodes that serve Ingresses: \"all\", \"off\", or a label selector such as "
        + "edge=true (default: keep the current setting; off for a new cluster)")
    flags.declare(
      "ingress-class", .text, default: IngressClasses.builtIn,
      help: "the IngressClass that --ingress sets: \"keelson\", or \"nginx\", which has the "
        + "defaults of ingress-nginx")
  }

  init?(_ values: FlagValues) throws(InvalidFlagError) {
    guard values.isGiven("ingress") else {
      guard values.isGiven("ingress-class") else { return nil }
      throw InvalidFlagError("--ingress-class requires --ingress, as in --ingress all")
    }
    let name = values.text("ingress-class")
    guard [IngressClasses.builtIn, IngressClasses.nginx].contains(name) else {
      throw InvalidFlagError(
        "--ingress-class: expected \"keelson\" or \"nginx\"; for other names, see "
          + "'keelson help ingress-nginx'")
    }
    let selector: String?
    let text = values.text("ingress")
    let expectation =
      "--ingress: expected \"all\", \"off\", or a node label selector such as edge=true"
    switch text {
    case "off": selector = nil
    case "all", "on": selector = ""
    default:
      // A bare word is a valid selector, but is more likely a mistake such as "true" or a node
      // name.
      guard text.contains(where: "=(!/".contains) else { throw InvalidFlagError(expectation) }
      _ = try InvalidFlagError.withContext(expectation) { try LabelSelector(parsing: text) }
      selector = text
    }
    self.init(className: name, selector: selector)
  }
}
