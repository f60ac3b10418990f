"""Parsing of parameter values, sweeps, and resource limits on the command line."""

import itertools

import pytest

from quorate import Bound, Int, Model, Param
from quorate.data.errors import ParameterError, UsageError
from quorate.data.quantities import parse_bytes, parse_count, parse_seconds
from quorate.language.loading.parameter_sweeps import MAX_SWEEP_POINTS, parse_parameters


class Small(Model):
    n = Param(3, minimum=0, maximum=5)
    m = Bound(1)
    flag = Param(False)
    x = Int(0, 9, init=0)


@pytest.mark.parametrize(
    ("texts", "swept", "points"),
    [
        ([], (), [{}]),
        (["n=4"], (), [{"n": 4}]),
        (["n=0..2"], ("n",), [{"n": 0}, {"n": 1}, {"n": 2}]),
        (["n=3..3"], ("n",), [{"n": 3}]),
        (["n=003"], (), [{"n": 3}]),
        (["n=0 .. 1"], ("n",), [{"n": 0}, {"n": 1}]),
        (["m=20_000"], (), [{"m": 20_000}]),
        (["m=100,200"], ("m",), [{"m": 100}, {"m": 200}]),
        ([f"m={2**61},-{2**61}"], ("m",), [{"m": 2**61}, {"m": -(2**61)}]),
        (["m=-1..1"], ("m",), [{"m": -1}, {"m": 0}, {"m": 1}]),
        (["n=1,3,1"], ("n",), [{"n": 1}, {"n": 3}]),
        (["flag=false,true"], ("flag",), [{"flag": False}, {"flag": True}]),
        (
            ["n=1..2", "flag=true", "m=0..1"],
            ("n", "m"),
            [{"n": n, "flag": True, "m": m} for n, m in itertools.product((1, 2), (0, 1))],
        ),
    ],
)
def test_parameter_arguments_expand_to_sweep_points(texts, swept, points):
    parsed = parse_parameters(Small, texts)
    assert parsed.swept == swept
    assert [dict(point) for point in parsed.points] == points


@pytest.mark.parametrize(
    "text", ["n=6", "n=0..6", "n=-1..2", "n=2..1", "n=x", "n=", "n=1.5", "flag=0..1", "k=1", "n=1,9", "m=20,000"]
)
def test_invalid_value_is_parameter_error(text):
    with pytest.raises(ParameterError):
        parse_parameters(Small, [text])


@pytest.mark.parametrize(
    "texts", [["n"], ["=3"], ["n=1", "n=2"], [f"m=0..{MAX_SWEEP_POINTS}"], ["m=0..99", "n=0..5", "flag=true,false"]]
)
def test_malformed_or_oversized_sweep_is_usage_error(texts):
    with pytest.raises(UsageError):
        parse_parameters(Small, texts)


@pytest.mark.parametrize("digits", [str(2**61 + 1), "1" + "0" * 20, "9" * 5000])
@pytest.mark.parametrize(
    ("form", "side"), [("m={}", "large"), ("m=-{}", "small"), ("m=0..{}", "large"), ("n={}", "large")]
)
def test_out_of_range_integer_is_reported_as_too_large_or_small(digits, form, side):
    with pytest.raises(ParameterError) as caught:
        parse_parameters(Small, [form.format(digits)])
    assert f"too {side}" in caught.value.message
    assert len(caught.value.message) < 80
    assert "2**61" in caught.value.hint


@pytest.mark.parametrize("text", ["x", "1.5", "10**20", "1e3", "", "٣"])
def test_non_integer_value_is_reported_with_allowed_range(text):
    with pytest.raises(ParameterError) as caught:
        parse_parameters(Small, [f"n={text}"])
    assert "not an integer" in caught.value.message
    assert "0..5" in caught.value.hint


def test_huge_range_is_rejected_without_expansion():
    with pytest.raises(UsageError):
        parse_parameters(Small, ["m=0..999999999999999999"])


@pytest.mark.parametrize(
    ("parse", "text", "value"),
    [
        (parse_count, "1000", 1000),
        (parse_count, "1_000_000", 10**6),
        (parse_count, "10M", 10**7),
        (parse_count, "20,000", 20_000),
        (parse_count, "1e6", 10**6),
        (parse_bytes, "2GB", 2 * 10**9),
        (parse_bytes, "512MB", 512 * 10**6),
        (parse_bytes, "1.5 GiB", 3 * 2**29),
        (parse_bytes, "4096", 4096),
        (parse_seconds, "90", 90),
        (parse_seconds, "5m", 300),
        (parse_seconds, "1.5h", 5400),
        (parse_seconds, "250ms", 0.25),
        (parse_seconds, "90 sec", 90),
        (parse_seconds, "12 min 5 s", 725),
        (parse_seconds, "1h30m", 5400),
    ],
)
def test_limits_are_parsed_with_units(parse, text, value):
    assert parse(text, "--max") == value


@pytest.mark.parametrize("parse", [parse_count, parse_bytes, parse_seconds])
@pytest.mark.parametrize("text", ["0", "-1", "0.0"])
def test_nonpositive_limit_error_states_minimum(parse, text):
    with pytest.raises(UsageError) as caught:
        parse(text, "--max")
    least = "more than 0" if parse is parse_seconds else "at least 1"
    assert least in caught.value.message


@pytest.mark.parametrize("parse", [parse_count, parse_bytes, parse_seconds])
@pytest.mark.parametrize("text", ["", "0", "-1", "x", "1XB", "1..2", "1,00", "nan", "inf", "1e999", "٣"])
def test_invalid_limit_is_usage_error(parse, text):
    with pytest.raises(UsageError):
        parse(text, "--max")


def test_count_must_be_an_integer_after_scaling():
    assert parse_count("1.1k", "--max") == 1100
    with pytest.raises(UsageError):
        parse_count("2.5", "--max")
