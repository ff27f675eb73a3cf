"""Starts moto, which otherwise fails to launch an instance from any but the first version of a launch template."""

from moto.ec2.models.launch_templates import LaunchTemplateVersion
from moto.ec2.utils import parse_user_data
from moto.server import main

LaunchTemplateVersion.user_data = property(lambda self: parse_user_data(str(self.data["UserData"])))
main()
