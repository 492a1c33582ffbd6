// SPDX-License-Identifier: Apache-2.0
// Checks only the size of the body and the names of its members. The caller reads their values.
#include "api/resources/body.h"

enum error body_parse(const struct request *request, const struct body_form *form,
                      struct json_document **document, struct problem *problem)
{
    const struct json_limits limits = {.depth = request->service->limits.json_depth,
                                       .containers = form->values,
                                       .scalars = form->values,
                                       .too_many = form->too_many};

    enum error error =
        json_parse(request->body.data, request->body.length, &limits, document, problem);
    if (error != ERROR_OK)
        return error;
    return json_check_object(json_root(*document), form->members, "the body", problem);
}
