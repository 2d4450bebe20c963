import Base
import JSON
import Objects

/// Huge pages as a resource of pods and nodes. A page size is a number of bytes.
public enum HugePages {
  private static let prefix = "hugepages-"

  /// Returns the resource name for a page size, such as `hugepages-2Mi`.
  public static func resourceName(pageBytes: Int64) -> String {
    prefix + Quantity(pageBytes, format: .binarySI).description
  }

  /// Returns a page size as the files of the hugetlb cgroup controller name it, such as `2MB`.
  public static func cgroupPageSizeName(pageBytes: Int64) -> String {
    let (shift, unit): (Int64, String) =
      pageBytes >= 1 << 30 ? (30, "GB") : pageBytes >= 1 << 20 ? (20, "MB") : (10, "KB")
    return "\(pageBytes >> shift)\(unit)"
  }

  /// Returns the limit in bytes for each page size.
  static func limitsByPageSize(in resources: CoreV1.ResourceRequirements) -> [Int64: Int64] {
    resources.limits.entries.reduce(into: [:]) { bySize, entry in
      guard let size = entry.name.removingPrefix(prefix).flatMap({ Quantity($0) }),
        entry.quantity > .zero
      else { return }
      bySize[size.value] = entry.quantity.value
    }
  }

  /// Returns the page size of an emptyDir with the medium `HugePages` or `HugePages-SIZE`.
  static func pageBytes(ofMedium medium: PodReader, in spec: CoreV1.PodSpec) throws(PodError)
    -> Int64
  {
    let requested = Set(
      (spec.initContainers + spec.containers).flatMap { limitsByPageSize(in: $0.resources).keys })
    let text = try medium.requiredText()
    let size =
      text == "HugePages"
      ? (requested.count == 1 ? requested.first : nil)
      : text.removingPrefix("HugePages-").flatMap { Quantity($0) }?.value
    guard let size, requested.contains(size) else {
      throw medium.expectationError(
        "HugePages-SIZE, with a size of huge pages that the pod requests")
    }
    return size
  }
}
