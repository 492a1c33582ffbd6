// SPDX-License-Identifier: Apache-2.0
// Follows the rules by which clients get their grants: see api/access/auth.c and
// zookeeper/identity.h.
#include "api/resources/access/wider_rights.h"

#include <string.h>

#include "api/reply.h"
#include "api/resources/revision.h"
#include "storage/view/access.h"

void wider_rights_read(struct request *request, read_answer answer)
{
    const struct access_mode *mode = request->service->access_mode;
    struct problem problem = {0};

    if (request->query.value[QUERY_WIDEN] || (!mode->takes_logins && !mode->takes_certificates))
        answer(request, NULL);
    else if (revision_begin(request, &problem) == ERROR_OK)
        revision_read(request, answer);
    else
        reply_problem(request, &problem);
}

// ---- Comparing rights ---------------------------------------------------------------------------

// A level changes only at the path of a grant, so the paths of both lists are enough.
static bool allows_more(struct grants these, struct grants those)
{
    struct grants lists[] = {these, those};
    struct grant at;

    for (size_t i = 0; i < 2; i++) {
        while (grants_next(&lists[i], &at)) {
            if (grants_level(these, at.path, at.path_length, NULL) >
                grants_level(those, at.path, at.path_length, NULL))
                return true;
        }
    }
    return false;
}

// Sets *source if a client without a user may do more than `user`. `is_proven`: it has proven a
// name in ZooKeeper's protocol.
static enum error compare(const struct access_mode *mode, struct view *view,
                          const struct user *user, bool is_proven, const char **source)
{
    enum error error = ERROR_NOT_FOUND;
    const char *found = "--zookeeper-login-user";
    struct user other;

    if (is_proven && mode->login_user != NULL)
        error = view_user(view, mode->login_user, strlen(mode->login_user), &other);
    if (error == ERROR_NOT_FOUND && mode->closed) {
        found = "the user " USER_ANONYMOUS;
        error = view_user(view, USER_ANONYMOUS, strlen(USER_ANONYMOUS), &other);
    }
    if (error == ERROR_OK && allows_more(other.grants, user->grants))
        *source = found;
    if (error == ERROR_NOT_FOUND && !mode->closed &&
        grants_lowest(user->grants, "/", 1, NULL) < LEVEL_WRITE)
        *source = "an open node";
    return error == ERROR_NOT_FOUND ? ERROR_OK : error;
}

// ---- What a change withdraws --------------------------------------------------------------------

static bool drops_certificate(const struct op *op, const struct user *user)
{
    return user->subject_length > 0 &&
           (op->access.subject_length != user->subject_length ||
            memcmp(op->access.subject, user->subject, user->subject_length) != 0);
}

static bool drops_login(const struct op *op, struct logins logins)
{
    struct login login;

    if (op->type == OP_USER_PUT && !op->access.sets_logins && op->match_count > 0)
        return false;
    while (logins_next(&logins, &login)) {
        if (!logins_contain(op->access.logins, login))
            return true;
    }
    return false;
}

enum error wider_rights_check(struct request *request, struct view *view, const struct op *op,
                              struct problem *problem)
{
    const struct access_mode *mode = request->service->access_mode;
    const char *source = NULL;
    struct logins logins;
    struct user user;

    if (view == NULL || (op->flags & OP_MUST_NOT_EXIST) != 0)
        return ERROR_OK;
    enum error error = view_user(view, op->access.user, op->access.user_length, &user);
    if (error == ERROR_OK)
        error = view_logins(view, user.id, &logins);
    if (error != ERROR_OK)
        return error == ERROR_NOT_FOUND ? ERROR_OK : (problem->error = error);
    bool certificate = mode->takes_certificates && drops_certificate(op, &user);
    bool login = mode->takes_logins && drops_login(op, logins);
    bool deletes_login_user = op->type == OP_USER_DELETE && mode->login_user != NULL &&
                              strcmp(mode->login_user, user.name) == 0;
    if (certificate || deletes_login_user)
        error = compare(mode, view, &user, false, &source);
    if (error == ERROR_OK && (login || (certificate && mode->certifies_logins)))
        error = compare(mode, view, &user, true, &source);
    if (error != ERROR_OK || source == NULL)
        return problem->error = error;
    return problem_set(
        problem, ERROR_WIDER_RIGHTS,
        "the clients of user %s would get the wider rights of %s; to lock them out, "
        "keep the user's certificate and logins, and give it the grant /=none. If no "
        "such client is left, add ?widen, or --widen to `curlew user`",
        user.name, source);
}
