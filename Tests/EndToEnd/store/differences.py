"""Where Keelson may answer otherwise than etcd 3.4 or 3.5, and why. It follows etcd 3.6.

newer_etcd.py lists the auth checks that the older versions lack. Keelson omits one check of 3.6: as in
3.4, MemberList needs no user, so that clients can list the members before they authenticate.
"""

DIFFERENCES = []


def difference(holds):
    DIFFERENCES.append(holds)
    return holds


def without(answer, *names):
    return {name: value for name, value in answer.items() if name not in names}


def explain(method, request, ours, theirs):
    """Returns the reason why two answers differ, or None where there is none."""
    return next((holds.__doc__ for holds in DIFFERENCES if holds(method, request, ours, theirs)), None)


@difference
def newer_fields(method, request, ours, theirs):
    """3.6 has further fields in the answers of Status and HashKV"""
    newer = {"Status": ["storageVersion", "dbSizeQuota", "downgradeInfo"], "HashKV": ["hash_revision"]}
    return method in newer and without(ours, *newer[method]) == theirs


@difference
def token(method, request, ours, theirs):
    """3.6 ignores a token while authentication is off; older versions refuse it"""
    return request == "with a token" and theirs == {"error": "UNAUTHENTICATED: etcdserver: invalid auth token"}


@difference
def alarm_header(method, request, ours, theirs):
    """3.4 answers Alarm without a header"""
    return method == "Alarm" and without(ours, "header") == theirs


@difference
def first_error(method, request, ours, theirs):
    """of two errors in a Txn 3.6 tells the first; older versions look at all puts before any range"""
    return (method == "Txn" and "mvcc: required revision" in ours.get("error", "")
            and theirs.get("error", "").endswith(("key not found", "requested lease not found")))


@difference
def update_checked(method, request, ours, theirs):
    """3.6 checks the URLs of MemberUpdate; older versions take any text"""
    return method == "MemberUpdate" and request == ["no URL"] and "URLs are invalid" in ours.get("error", "")


@difference
def member_ids(method, request, ours, theirs):
    """etcd makes an id of the URLs and the second, so it names the id where URLs come twice within one"""
    return method == "MemberAdd" and "Peer URLs already" in ours.get("error", "") and "ID already" in theirs.get("error", "")


@difference
def hash_at_compaction(method, request, ours, theirs):
    """3.6 hashes at the very revision of a compaction; 3.4 calls that one compacted"""
    return (method == "HashKV" and ours.get("compact_revision") == str(request["revision"])
            and theirs.get("error", "").endswith("has been compacted"))


@difference
def failed_precondition(method, request, ours, theirs):
    """3.6's gateway reports FailedPrecondition with the HTTP status 400; 3.4's with 412"""
    return method in ("error form", "HTTP") and theirs["status"] == 412 and ours == {**theirs, "status": 400}


@difference
def open_ended_watch(method, request, ours, theirs):
    """3.6 checks the whole range of a watch to the end of all keys; older versions check only its first key"""
    return (method == "Watch" and isinstance(request, dict) and request.get("may_read") is False
            and request["range_end"] == b"\0" and "canceled" not in theirs[0]
            and ours[0]["cancel_reason"].endswith("permission denied"))


@difference
def revoked_watch(method, request, ours, theirs):
    """Keelson cancels a watch when its permission is revoked; etcd checks only at its creation"""
    return request == "after the revocation" and "events" in theirs[0] and ours == [
        {"canceled": True, "cancel_reason": "rpc error: code = PermissionDenied desc = etcdserver: permission denied"}]


@difference
def empty_txn(method, request, ours, theirs):
    """Keelson requires a user for every Txn; etcd only for one that names a key"""
    return (method == "Txn" and request.get("caller") == "no token" and "'key'" not in str(request)
            and ours.get("error", "").endswith("user name is empty"))


@difference
def second_grant(method, request, ours, theirs):
    """a second grant for a range replaces the first; etcd keeps both if an earlier range has the same start"""
    return request == "after a second grant" and len(theirs["perm"]) == len(ours["perm"]) + 1


@difference
def older_jwt(method, request, ours, theirs):
    """Keelson's JWT is valid as long as a simple token would be; etcd's only until any user or role changes"""
    return request == "with an older JWT" and theirs.get("error", "").endswith("revision of auth store is old")


@difference
def lost_lock_key(method, request, ours, theirs):
    """3.6 fails a Lock whose key was deleted while it waited; 3.4 reports that it holds the lock"""
    return (method == "Lock" and request.get("has_lost_key") and "key" in theirs
            and ours == {"error": "UNKNOWN: mutex: session is expired"})


@difference
def lost_candidate_key(method, request, ours, theirs):
    """Keelson fails a Campaign whose key was deleted while it waited; etcd reports a second leader"""
    return (method == "Campaign" and request.get("has_lost_key") and "leader" in theirs
            and ours == {"error": "UNKNOWN: election: not leader"})


@difference
def campaign_header(method, request, ours, theirs):
    """the header of Campaign has the revision at which the candidate won; etcd's the one at which it entered"""
    return (method == "Campaign" and "leader" in theirs and without(ours, "header") == without(theirs, "header")
            and int(ours["header"]["revision"]) > int(theirs["header"]["revision"]))
