# SPDX-License-Identifier: Apache-2.0
"""The console with a JWT in its login form."""
import pytest

from harness.client import Client, expect
from harness.closed import root_token
from harness.jwt_guide import BRIEF_S, SHAPES, Issuers, create_users, service
from .hands import button, has, log_in, only_form, replace_cookie, shows, write


@pytest.fixture
def issuers(tmp_path):
    return Issuers(tmp_path)


@pytest.fixture
def node(alone, issuers):
    made = alone(*issuers.options)
    made.root = Client(made.port, token=root_token(made))
    create_users(made.root)
    expect(made.root.put('/shop/colour', 'blue'), 201)
    return made


def test_each_jwt_that_fits_a_cookie_shows_its_user_and_holder(node, issuers):
    tab = node.look('/')
    for shape in 'pod', 'job', 'service':
        *_, user, label = SHAPES[shape]
        log_in(tab, issuers.shaped(shape))
        button(tab, user)
        tab.wait(shows(f'Logged in with the JWT of {label}.'))
        button(tab, 'Log out')
        tab.wait(shows('This node requires a token.'))


def test_the_form_says_why_it_refuses_a_jwt(node, issuers):
    tab = node.look('/shop/colour')
    tab.wait(has('.login input'))
    for jwt, reason in (issuers.shaped('250 roles'), 'cookie can take only 4000'), (issuers.sign(service(role=None)), '"account"'):
        tab.run(f'{has(".login input")}.select()')
        tab.type(jwt)
        tab.press('Enter')
        tab.wait(shows(reason))
    log_in(tab, issuers.shaped('service'))
    tab.wait(shows('blue'))


@pytest.mark.real_time
def test_an_expired_jwt_brings_the_form_back_and_keeps_the_draft(node, issuers):
    tab = node.look('/shop/colour')
    log_in(tab, issuers.shaped('service'))
    button(tab, 'Edit')
    write(tab, 'green')
    brief = issuers.sign(service(), BRIEF_S)
    replace_cookie(tab, brief)
    tab.wait(shows('Your JWT has expired') + ' && ' + only_form('blue', 'green'), BRIEF_S + 10)
    log_in(tab, issuers.shaped('service'))
    button(tab, 'Save')
    tab.wait(shows('Version 1'))
    assert node.root.data('/shop/colour') == b'green'
