# SPDX-License-Identifier: Apache-2.0
# Makes a client from the contract of the node whose URL is the argument. Each line of input is one call, as JSON:
# [operation id, parameters, body]. Each line of output is its result: [request target, status, body].
use Mojo::Base -strict;
use Mojo::JSON qw(decode_json encode_json);
use OpenAPI::Client;

my $client = OpenAPI::Client->new("$ARGV[0]/openapi.json", base_url => $ARGV[0]);
STDOUT->autoflush;
while (my $line = <STDIN>) {
    my ($operation, $parameters, $body) = @{decode_json($line)};
    my $call = $client->call($operation, $parameters, ref $body ? (json => $body) : defined $body ? (body => $body) : ());
    say encode_json([$call->req->url->path_query, $call->res->code + 0, $call->res->json]);
}
